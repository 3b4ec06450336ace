# The files may contain passwords. They stay in memory, in a directory that only root can read, and only for this run.

- name: Apply the files
  run_once: true
  block:
    # srrctl refuses a name such as web.yml. If it were left out here, srr_prune would remove its services.
    - name: List the definitions
      ansible.builtin.find:
        paths: ["{{ [playbook_dir, srr_definitions | expanduser] | path_join }}"]
        patterns: ['(?i).*\.ya?ml$']
        use_regex: true
        file_type: any
      delegate_to: localhost
      become: false
      vars:
        ansible_become: false
      register: _srr_found

    - name: Refuse a directory without definitions
      ansible.builtin.fail:
        msg: "srr_definitions: {{ [playbook_dir, srr_definitions | expanduser] | path_join }} is not a directory with *.yaml files."
      when: _srr_found.matched == 0

    - name: Create a temporary directory
      ansible.builtin.tempfile:
        state: directory
        path: /run
        prefix: srr-definitions.
      delegate_to: "{{ _srr_contact }}"
      check_mode: false
      changed_when: false
      register: _srr_temporary

    - name: Copy the definitions
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: "{{ _srr_temporary.path }}/"
        mode: "0600"
      loop: "{{ _srr_found.files | map(attribute='path') | sort }}"
      delegate_to: "{{ _srr_contact }}"
      check_mode: false
      changed_when: false
      diff: false

    # With the directory ".", messages name the files as the operator does.
    - name: Commit the definitions
      ansible.builtin.import_tasks: change.yml
      vars:
        _srr_title: Run srrctl config apply
        _srr_arguments: "{{ ['config', 'apply', '.'] + (['--prune'] if srr_prune | bool else []) }}"
        _srr_directory: "{{ _srr_temporary.path }}"

  always:
    - name: Remove the temporary directory
      ansible.builtin.file:
        path: "{{ _srr_temporary.path }}"
        state: absent
      delegate_to: "{{ _srr_contact }}"
      check_mode: false
      changed_when: false
      diff: false
      when: _srr_temporary.path is defined

# Inside the block, a failure would end the play for only one host.
- name: Check the result
  ansible.builtin.import_tasks: report.yml
  run_once: true
