# The default of srr_patch_tasks.

- name: Upgrade all debs
  ansible.builtin.apt:
    update_cache: true
    upgrade: dist
  when: ansible_facts.pkg_mgr == 'apt'

- name: Upgrade all rpms
  ansible.builtin.package:
    name: "*"
    state: latest
  when: ansible_facts.pkg_mgr != 'apt'
