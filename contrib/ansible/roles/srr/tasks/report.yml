# Follows change.yml.

- name: Show the result
  vars:
    _srr_result: "{{ _srr_change.stdout | from_json if _srr_change.rc | default(1) in [0, 5] else {} }}"
    _srr_report: >-
      {{ ([_srr_result.text] if _srr_result else [])
         + _srr_result.effects | default([])
         + _srr_result.warnings | default([]) | map('regex_replace', '^', 'warning: ') | list
         + _srr_result.absent | default([]) | map('regex_replace', '^', 'absent: ') | list
         + _srr_result.applying | default([]) | map('regex_replace', '^', 'still applying: ') | list
         + _srr_result.starting | default([]) | map('regex_replace', '^', 'still starting: ') | list
         + _srr_result.failing | default([]) | map('regex_replace', '^', 'failing: ') | list
         + _srr_result.outages | default([]) | map('regex_replace', '^', 'outage: ') | list
         + _srr_change.stderr_lines | default([]) }}
  block:
    - name: Report the failure
      ansible.builtin.fail:
        msg: "{{ _srr_report or _srr_change.msg }}"
      when: _srr_change.rc | default(1) != 0

    - name: Report the change
      ansible.builtin.debug:
        msg: "{{ _srr_report }}"
      when: _srr_change is changed
