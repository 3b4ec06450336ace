# Waits for at least _srr_patience seconds until the services and this host are healthy, and registers _srr_health.

- name: Wait until the host and the services are healthy
  ansible.builtin.command:
    argv: [srrctl, status, -o, json]
  delegate_to: "{{ _srr_patch_server }}"
  register: _srr_health
  until: _srr_faults | length == 0
  retries: "{{ _srr_patience | int // 3 + 1 }}"
  delay: 3
  check_mode: false
  changed_when: false
  failed_when: false

- name: Stop at a fault
  ansible.builtin.fail:
    msg: "{{ srr_name }} {{ _srr_complaint }}: {{ _srr_faults }}"
  when: _srr_faults | length > 0
