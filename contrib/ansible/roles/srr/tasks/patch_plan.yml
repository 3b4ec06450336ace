# Fills the group _srr_patch_queue, and changes no host.

- name: Refuse a missing file of tasks
  ansible.builtin.fail:
    msg: srr_patch_tasks names {{ _srr_patch_file }}, which is not a file.
  when: srr_patch_tasks | length > 0 and _srr_patch_file is not file

- name: Reach the host
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", pkg_mgr]

- name: Find the cluster
  ansible.builtin.import_tasks: find.yml

- name: Refuse a host that is not a member
  ansible.builtin.fail:
    msg: No running server of {{ srr_cluster }} knows the member {{ srr_name }}.
  when: srr_name not in _srr_members | map(attribute='name')

- name: Check the cluster
  ansible.builtin.import_tasks: patch_health.yml
  vars:
    _srr_patience: 10
    _srr_complaint: is not ready for patching

- name: Refuse a server with another name
  ansible.builtin.fail:
    msg: This server is {{ _srr_snapshot.node }}, but its srr_name is {{ srr_name }}.
  when: not _srr_is_witness and _srr_snapshot.node != srr_name

# A drained server may still have its turn from a run that has stopped. Active servers go last, which saves a move.
- name: Rank the host
  ansible.builtin.set_fact:
    _srr_turn:
      host: "{{ inventory_hostname }}"
      rank: "{{ 1 if _srr_is_drained else 2 if _srr_is_witness else 4 if _srr_is_active else 3 }}"

- name: Put the hosts in order
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: _srr_patch_queue
  loop: "{{ ansible_play_hosts | map('extract', hostvars, '_srr_turn') | sort(attribute='rank') | map(attribute='host') | list }}"
  changed_when: false
