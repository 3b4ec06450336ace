galaxy_info:
  author: SRR
  description: Install SRR, found a shared cluster, join its members and apply its definitions
  license: Apache-2.0
  min_ansible_version: "2.14"
