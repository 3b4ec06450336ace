# Runs srrctl with _srr_arguments on the contact, in _srr_directory, and registers _srr_change.
# The result may contain a token, or definitions with passwords. report.yml shows the rest, and fails if srrctl has.

- name: "{{ _srr_title }}"
  ansible.builtin.command:
    # node add can wait for voters that never return.
    argv: "{{ ['timeout', '600', 'srrctl'] + _srr_arguments + ['--yes', '-o', 'json'] + (['--dry-run'] if ansible_check_mode else []) }}"
    chdir: "{{ _srr_directory | default('/') }}"
  delegate_to: "{{ _srr_contact }}"
  check_mode: false
  no_log: true
  register: _srr_change
  changed_when: _srr_change.rc | default(1) in [0, 5] and (_srr_change.stdout | from_json).changed
  failed_when: false
