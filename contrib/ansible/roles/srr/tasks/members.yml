- name: Refuse a member that has lost its keys
  ansible.builtin.fail:
    msg: >-
      {{ srr_name }} is a member of {{ srr_cluster }}, but this host lacks its keys or its srr.yaml.
      If the host was reinstalled and the former one stays off, run `srrctl node replace {{ srr_name }}` on {{ _srr_contact }}.
      Then repeat the play.
  when: _srr_state not in ['unknown', 'vacant'] and not (_srr_host.enrolled and _srr_host.configured)

- name: Refuse a former member
  ansible.builtin.fail:
    msg: >-
      This host has the keys of a member, but {{ srr_cluster }} does not know them as those of {{ srr_name }}.
      If the host was removed or replaced, take it out of the inventory.
      To join it anew, stop {{ _srr_unit }}, and delete /etc/srr/srr.yaml, /etc/srr/pki and /var/lib/srr.
  when: _srr_state in ['unknown', 'vacant'] and _srr_host.enrolled

- name: Keep the members running
  when: _srr_host.enrolled
  block:
    # For a member, node add changes nothing. It refuses another address, router ID or kind.
    - name: Compare the inventory with the cluster
      ansible.builtin.import_tasks: change.yml
      vars:
        _srr_title: Compare the member with the inventory
        _srr_arguments: "{{ _srr_node_add + ['--dry-run'] }}"

    - name: Check the result
      ansible.builtin.import_tasks: report.yml

    - name: Start the daemon
      ansible.builtin.systemd:
        name: "{{ _srr_unit }}"
        enabled: true
        state: started

    - name: Wait for the started member
      ansible.builtin.include_tasks: await.yml
      when: not ansible_check_mode and _srr_state == 'unreachable'

- name: Report the new member
  ansible.builtin.debug:
    msg: "{{ _srr_peer }} would join as a {{ 'witness' if _srr_is_witness else 'server' }}."
  changed_when: true
  when: ansible_check_mode and not _srr_host.enrolled

# One host at a time, because a server that has not joined counts against the majority. Expected hosts come first.
- name: Join the new members
  ansible.builtin.include_tasks: join.yml
  loop: >-
    {{ _srr_new | selectattr('name', 'in', _srr_vacant) | map(attribute='id') | list
       + _srr_new | rejectattr('name', 'in', _srr_vacant) | map(attribute='id') | list }}
  loop_control:
    loop_var: _srr_joiner
  vars:
    _srr_new: "{{ _srr_hosts | select('in', ansible_play_batch) | map('extract', hostvars, '_srr_host') | rejectattr('enrolled') | list }}"
    _srr_vacant: "{{ _srr_members | selectattr('state', '==', 'vacant') | map(attribute='name') | list }}"
  when: not ansible_check_mode
