- name: Wait until the member has the latest revision
  ansible.builtin.command:
    argv: [srrctl, status, -o, json]
  delegate_to: "{{ _srr_contact }}"
  register: _srr_status
  until: >-
    _srr_status.rc != 0 or (_srr_status.stdout | from_json).snapshot.shared.members
    | selectattr('name', '==', srr_name) | selectattr('state', 'in', ['current', 'failing']) | list | length > 0
  retries: 30
  delay: 1
  changed_when: false
  failed_when: false

# Maintenance mode keeps a member in the state "applying".
- name: Report a member that is not ready
  ansible.builtin.fail:
    msg: >-
      {% if _srr_status.rc != 0 %}{{ _srr_status.stderr }}{% else -%}
      {{ srr_name }} at {{ _srr_member.address }} is {{ _srr_member.state }}: {{ _srr_member.detail | default('see srrctl status') }}
      {%- endif %}
  vars:
    _srr_member: "{{ (_srr_status.stdout | from_json).snapshot.shared.members | selectattr('name', '==', srr_name) | first }}"
  when: _srr_status.rc != 0 or _srr_member.state not in ['current', 'applying']
