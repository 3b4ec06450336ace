# Internal variables. Their names, and those of the role's facts, begin with _srr.

# The inventory, whatever --limit leaves of it.
_srr_servers: "{{ groups[srr_server_group] | default([]) }}"
_srr_witnesses: "{{ groups[srr_witness_group] | default([]) }}"
_srr_hosts: "{{ _srr_servers + _srr_witnesses }}"
_srr_absent: "{{ _srr_hosts | reject('in', ansible_play_batch) | list }}"

_srr_is_witness: "{{ inventory_hostname in _srr_witnesses }}"
_srr_unit: "{{ 'srr-witness' if _srr_is_witness else 'srrd' }}"
_srr_peer: "{{ srr_name }}={{ ([srr_address] + srr_links) | join('+') }}"
_srr_node_add: >-
  {{ ['node', 'add', _srr_peer]
     + (['--witness'] if _srr_is_witness else ['--router-id', srr_router_id] if srr_router_id else []) }}

# The state of this host according to the cluster, as in `srrctl status -o json`, or "unknown".
_srr_state: "{{ _srr_members | selectattr('name', '==', srr_name) | map(attribute='state') | first | default('unknown') }}"
