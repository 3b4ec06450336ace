# Two servers and a witness. /usr/share/doc/srr/docs/ansible.md describes the variables.
all:
  vars:
    ansible_user: root
    srr_cluster: shop
    srr_package: srr.deb
    srr_definitions: services
  children:
    srr_servers:
      hosts:
        n1: {srr_address: 192.0.2.1}
        n2: {srr_address: 192.0.2.2}
    srr_witnesses:
      hosts:
        witness: {srr_address: 192.0.2.9}
