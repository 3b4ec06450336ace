# No server runs. Either the cluster is stopped, or it does not exist, or its servers are out of reach.

- name: Decide whether the cluster is new
  ansible.builtin.set_fact:
    # srrd init writes srr.yaml last. On the founder, keys without that file are an interrupted init, which is repeated.
    _srr_used: >-
      {{ _srr_seen | selectattr('configured') | map(attribute='id') | list
         | union(_srr_seen | selectattr('enrolled') | map(attribute='id') | reject('==', _srr_servers[0]) | list) }}
    _srr_stopped: >-
      {{ _srr_seen | selectattr('configured') | selectattr('enrolled') | map(attribute='id') | select('in', _srr_servers) | list }}
  run_once: true
  vars:
    _srr_seen: "{{ ansible_play_batch | map('extract', hostvars, '_srr_host') | list }}"

# Nor are servers started while a host is absent: it may be the only one to know that they were replaced.
- name: Refuse to found a second cluster
  ansible.builtin.fail:
    msg: >-
      No server of {{ srr_cluster }} responds, and the role does not found a cluster:
      {% if _srr_used -%}
      SRR is already set up on {{ _srr_used | join(', ') }}.
      Start srrd on a server. If all servers are lost, see srrctl cluster restore. If the cluster is not shared, see srrctl cluster enable.
      {%- else -%}
      it may exist on {{ _srr_absent | join(', ') }}.
      To found it, all hosts must be reachable and in the play, without --limit or serial.
      {%- endif %}
  run_once: true
  when: _srr_absent | length > 0 or (_srr_used | length > 0 and not _srr_stopped)

- name: Report the missing cluster
  ansible.builtin.debug:
    msg: >-
      {{ srr_cluster }} would be {{ 'started' if _srr_stopped else 'founded on ' ~ _srr_servers[0] }}.
      Members and definitions can be checked only in a running cluster.
  run_once: true
  changed_when: true
  when: ansible_check_mode

- name: Found the cluster
  when:
    - not ansible_check_mode
    - (_srr_used + _srr_absent) | length == 0
    - inventory_hostname == _srr_servers[0]
  any_errors_fatal: true
  vars:
    _srr_founders: "{{ _srr_servers | map('extract', hostvars, '_srr_host') | list }}"
    _srr_routers: "{{ _srr_founders | selectattr('router_id') | list }}"
    _srr_router_ids: "{{ _srr_routers | map(attribute='name') | zip(_srr_routers | map(attribute='router_id')) | map('join', '=') | join(',') }}"
  block:
    - name: Run srrd init
      ansible.builtin.command:
        argv: >-
          {{ ['srrd', 'init', '--yes', '--shared', '--cluster', srr_cluster, '--name', srr_name]
             + ['--peers', _srr_founders | map(attribute='peer') | join(',')]
             + (['--router-ids', _srr_router_ids] if _srr_router_ids else [])
             + srr_init_args }}
      no_log: true # it prints tokens
      register: _srr_init
      changed_when: _srr_init.rc | default(1) == 0
      failed_when: false

    - name: Report the failure of srrd init
      ansible.builtin.fail:
        msg: "{{ _srr_init.stderr | default('', true) or _srr_init.msg }}"
      when: _srr_init is not changed

    - name: Note that the host is a member
      ansible.builtin.set_fact:
        _srr_host: "{{ _srr_host | combine({'configured': true, 'enrolled': true}) }}"

- name: Start the cluster
  when: not ansible_check_mode
  vars:
    _srr_can_start: "{{ _srr_host.configured and _srr_host.enrolled and not _srr_is_witness }}"
  block:
    - name: Start the servers
      ansible.builtin.systemd:
        name: srrd
        enabled: true
        state: started
      when: _srr_can_start

    - name: Wait until srrd has read the history
      ansible.builtin.command:
        argv: [srrctl, status, -o, json]
      register: _srr_status
      until: _srr_status.rc == 0 and 'shared' in (_srr_status.stdout | from_json).snapshot
      retries: 30
      delay: 1
      changed_when: false
      when: _srr_can_start

    - name: Find the started cluster
      ansible.builtin.import_tasks: find.yml

    - name: Refuse to go on without a server
      ansible.builtin.fail:
        msg: No server runs as a member of {{ srr_cluster }}. See srrctl status and journalctl -u srrd on the servers.
      run_once: true
      when: not _srr_contact
