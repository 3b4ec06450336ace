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

# Patching. A server runs its own commands, and the contact runs those for a witness.
_srr_patch_server: "{{ _srr_contact if _srr_is_witness else inventory_hostname }}"
_srr_patch_file: "{{ [playbook_dir, srr_patch_tasks | expanduser] | path_join if srr_patch_tasks else 'patch_packages.yml' }}"
_srr_drain: [srrctl, drain, "{{ srr_name }}", --for-reboot, --timeout, "{{ srr_patch_timeout }}s", --reason, patching with Ansible]

# These follow from the status that patch_health.yml registers.
_srr_snapshot: "{{ (_srr_health.stdout | from_json).snapshot }}"
_srr_uses_ospf: "{{ _srr_snapshot.medium.kind != 'peers' }}"
_srr_is_drained: >-
  {{ 'drained' in _srr_snapshot.nodes | selectattr('name', 'defined') | selectattr('name', '==', srr_name)
     | map(attribute='flags', default=[]) | flatten }}
_srr_is_active: >-
  {{ 'active/started' in _srr_snapshot.services | default([], true) | rejectattr('anycast', 'defined')
     | map(attribute='instances') | flatten | selectattr('router_id', '==', _srr_snapshot.router_id) | map(attribute='state') }}
# What is wrong with the services or with this host, or "". The verdicts alone would miss a broken second standby.
_srr_faults: >-
  {%- if _srr_health.rc | default(1) != 0 -%}
  srrctl status fails: {{ _srr_health.stderr | default(_srr_health.msg, true) }}
  {%- else -%}
  {%-   set snapshot = _srr_snapshot -%}
  {%-   set faults = [] if snapshot.gate.state == 'open' else [snapshot.node ~ ' has not joined the cluster'] -%}
  {%-   for member in snapshot.shared.members | default([], true) if member.name == srr_name and member.state == 'failing' -%}
  {%-     set _ = faults.append('it cannot apply the definitions: ' ~ member.detail | default('see srrctl status')) -%}
  {%-   endfor -%}
  {%-   for voter in snapshot.quorum.voters | default([], true) if voter.name == srr_name and 'fault' in voter -%}
  {%-     set _ = faults.append('its vote does not count: ' ~ voter.fault) -%}
  {%-   endfor -%}
  {%-   for service in snapshot.services | default([], true) -%}
  {%-     for goal in ['served', 'protected'] if service[goal].answer | default('') in ['no', 'unknown'] -%}
  {%-       set _ = faults.append(service.name ~ ' is not ' ~ goal ~ ': ' ~ service[goal].reason | default('see srrctl status')) -%}
  {%-     endfor -%}
  {%-     for replica in service.mirror.copies | default([], true) if replica.node == srr_name and replica.state != 'good' -%}
  {%-       set _ = faults.append('its replica of ' ~ service.name ~ ' is ' ~ replica.state) -%}
  {%-     endfor -%}
  {%-     for instance in service.instances | default([], true) if instance.node | default('') == srr_name -%}
  {%-       if 'failed' in instance.state -%}
  {%-         set _ = faults.append(service.name ~ ' has failed there') -%}
  {%-       elif instance.state is not match('disabled') and instance.preflight.result | default('') == 'failed' -%}
  {%-         set _ = faults.append(service.name ~ ' cannot start there: ' ~ instance.preflight.fault | default('')) -%}
  {%-       elif instance.state is match('active/') and instance.preflight.result | default('passed') != 'passed' -%}
  {%-         set _ = faults.append('the preflight of ' ~ service.name ~ ' has not finished there') -%}
  {%-       endif -%}
  {%-     endfor -%}
  {%-   endfor -%}
  {{ faults | join('; ') }}
  {%- endif -%}
