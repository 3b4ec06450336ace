argument_specs:
  main:
    short_description: Set up a shared SRR cluster
    description:
      - Installs the package, founds the cluster, joins servers and witnesses, and applies the definitions.
      - Never replaces or removes a member, and never declares a server down.
    options:
      srr_cluster:
        description: The name of the cluster.
        type: str
        required: true
      srr_package:
        description:
          - A .deb or .rpm file on the control node, or the name of a package in the host's repositories.
          - A relative path starts at the playbook.
        type: str
        required: true
      srr_address:
        description: The IP address at which the other members reach this host.
        type: str
        required: true
      srr_links:
        description: Further addresses of this host, each in another network. Used when the host joins.
        type: list
        elements: str
        default: []
      srr_name:
        description: The name of this member. The default is its inventory name up to the first dot.
        type: str
      srr_router_id:
        description: The router ID of this server's ospfd. Set it on all servers to use OSPF.
        type: str
        default: ""
      srr_init_args:
        description: Further arguments of srrd init. Used when the cluster is founded.
        type: list
        elements: str
        default: []
      srr_definitions:
        description:
          - A directory on the control node whose *.yaml files are applied. Without it, no definition is changed.
          - A relative path starts at the playbook.
        type: str
        default: ""
      srr_prune:
        description: Remove the shared definitions that the files lack, including the settings.
        type: bool
        default: false
      srr_server_group:
        description: The inventory group of the servers.
        type: str
        default: srr_servers
      srr_witness_group:
        description: The inventory group of the witnesses. It need not exist.
        type: str
        default: srr_witnesses
  patch_plan:
    short_description: Check a cluster, and plan the order in which patch.yml reboots its hosts
    options:
      srr_cluster:
        description: The name of the cluster.
        type: str
        required: true
      srr_patch_tasks:
        description:
          - A file of tasks on the control node, which replace the upgrade of all packages.
          - A relative path starts at the playbook.
        type: str
        default: ""
      srr_patch_timeout:
        description: The seconds to wait for each drain, reboot and recovery.
        type: int
        default: 600
