- name: Join one host
  when: inventory_hostname == _srr_joiner
  block:
    # For a member that is already expected, this only creates a new token.
    - name: Get a token
      ansible.builtin.import_tasks: change.yml
      vars:
        _srr_title: Add the member
        _srr_arguments: "{{ _srr_node_add }}"

    - name: Check the result
      ansible.builtin.import_tasks: report.yml

    - name: Run srrctl join
      ansible.builtin.command:
        argv: [srrctl, join]
        stdin: "{{ (_srr_change.stdout | from_json).join | split | last }}"
      no_log: true
      register: _srr_join
      changed_when: _srr_join.rc | default(1) == 0
      failed_when: false

    - name: Report the failure of srrctl join
      ansible.builtin.fail:
        msg: "{{ _srr_join.stderr | default('', true) or _srr_join.msg }}"
      when: _srr_join is not changed

    - name: Wait for the new member
      ansible.builtin.import_tasks: await.yml
