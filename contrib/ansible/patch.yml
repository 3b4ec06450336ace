# ansible-playbook -i inventory.yml patch.yml
- name: Plan the patching of an SRR cluster
  hosts: srr_servers:srr_witnesses
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the hosts and put them in order
      ansible.builtin.import_role:
        name: srr
        tasks_from: patch_plan

- name: Patch and reboot one host
  hosts: _srr_patch_queue
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Patch the host
      ansible.builtin.import_role:
        name: srr
        tasks_from: patch
