# meta/argument_specs.yml describes these variables.
srr_name: "{{ inventory_hostname_short }}"
srr_links: []
srr_router_id: ""
srr_init_args: []
srr_definitions: ""
srr_prune: false
srr_server_group: srr_servers
srr_witness_group: srr_witnesses
srr_patch_tasks: ""
srr_patch_timeout: 600
