# Sets _srr_contact to the first server that runs as a member, or to "", and _srr_members to the members that it knows.
# The contact may be outside --limit.

- name: Ask the servers for their status
  ansible.builtin.command:
    argv: [srrctl, status, -o, json]
  delegate_to: "{{ item }}"
  loop: "{{ _srr_servers | reject('in', ansible_play_hosts_all | difference(ansible_play_hosts)) | list }}"
  when: inventory_hostname == ansible_play_batch[0] # with run_once, an unreachable server would end the play
  check_mode: false
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  register: _srr_answers

- name: Choose the server that gets the commands
  ansible.builtin.set_fact:
    _srr_contact: "{{ _srr_running[0].host | default('') }}"
    _srr_members: "{{ _srr_running[0].members | default([]) }}"
    _srr_clusters: "{{ _srr_running | map(attribute='cluster') | unique | list }}"
  run_once: true
  vars:
    _srr_running: >-
      {%- set running = [] -%}
      {%- for answer in hostvars[ansible_play_batch[0]]._srr_answers.results | default([]) if answer.rc | default(1) == 0 -%}
      {%-   set status = (answer.stdout | from_json).snapshot -%}
      {%-   set members = status.shared.members | default([], true) -%}
      {%-   if members | selectattr('self', 'defined') | rejectattr('state', 'in', ['unreachable', 'vacant']) | list -%}
      {%-     set _ = running.append({'host': answer.item, 'cluster': status.cluster, 'members': members}) -%}
      {%-   endif -%}
      {%- endfor -%}
      {{ running }}

- name: Refuse servers of another cluster
  ansible.builtin.fail:
    msg: srr_cluster is {{ srr_cluster }}, but the servers belong to {{ _srr_clusters | join(' and ') }}.
  run_once: true
  when: _srr_clusters | difference([srr_cluster]) | length > 0
