# Follows patch_plan.yml, in a play with `serial: 1`.

- name: Report the plan
  ansible.builtin.debug:
    msg: "{{ srr_name }} would be patched and rebooted."
  when: ansible_check_mode

# _srr_is_drained describes the time before the drain, until the last health check.
- name: Patch and reboot the host
  when: not ansible_check_mode
  block:
    - name: Check the host
      ansible.builtin.import_tasks: patch_health.yml
      vars:
        _srr_patience: "{{ srr_patch_timeout }}"
        _srr_complaint: is not ready for patching

    - name: Drain the host
      ansible.builtin.command:
        argv: "{{ _srr_drain }}"
      delegate_to: "{{ _srr_patch_server }}"
      register: _srr_drained
      changed_when: true
      failed_when: false

    - name: Undo a failed drain
      ansible.builtin.command:
        argv: [srrctl, undrain]
      register: _srr_undone
      changed_when: true
      when:
        - _srr_drained.rc != 0
        - not _srr_is_witness
        - not _srr_is_drained

    - name: Stop at a failed drain
      ansible.builtin.fail:
        msg: >-
          {{ [srr_name ~ ' was neither patched nor rebooted.'] + _srr_drained.stdout_lines + _srr_drained.stderr_lines
             + (['The playbook has since undone the drain.'] if _srr_undone is changed else []) }}
      when: _srr_drained.rc != 0

    - name: Note when the routers will have removed the withdrawn routes
      ansible.builtin.set_fact:
        _srr_routes_removed_at: "{{ now().timestamp() | int + 61 }}"

    - name: Install the patches
      ansible.builtin.include_tasks: "{{ _srr_patch_file }}"

    # Another host may have failed during the installation.
    - name: Confirm that the host may still reboot
      ansible.builtin.command:
        argv: "{{ _srr_drain }}"
      delegate_to: "{{ _srr_patch_server }}"
      changed_when: false

    - name: Reboot, and wait for srrd
      ansible.builtin.reboot:
        reboot_timeout: "{{ srr_patch_timeout }}"
        test_command: systemctl is-active {{ _srr_unit }}

    # The restarted ospfd has forgotten its flushed LSAs. Until the routers remove them, they displace a returning route.
    - name: Wait until OSPF has removed the withdrawn routes
      ansible.builtin.pause:
        seconds: "{{ [_srr_routes_removed_at | int - now().timestamp() | int, 1] | max }}"
      when:
        - _srr_uses_ospf | bool
        - not _srr_is_witness
        - not _srr_is_drained

    - name: Undrain the host
      ansible.builtin.command:
        argv: [srrctl, undrain, "{{ srr_name }}"]
      delegate_to: "{{ _srr_patch_server }}"
      changed_when: true
      when: not _srr_is_drained

    - name: Report a server that stays drained
      ansible.builtin.debug:
        msg: "{{ srr_name }} was drained before, and stays drained until you run srrctl undrain {{ srr_name }}."
      when: _srr_is_drained

    - name: Wait for the recovery
      ansible.builtin.import_tasks: patch_health.yml
      vars:
        _srr_patience: "{{ srr_patch_timeout }}"
        _srr_complaint: has not recovered from its reboot
