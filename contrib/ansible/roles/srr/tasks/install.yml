- name: Report the missing package
  ansible.builtin.debug:
    msg: "{{ srr_package }} would be installed."
  changed_when: true
  when: ansible_check_mode and not _srr_host.installed

# The installations are throttled, because an upgrade restarts the daemon.
- name: Install SRR
  when: _srr_host.installed or not ansible_check_mode
  vars:
    _srr_suffix: "{{ srr_package | splitext | last }}"
    _srr_copy: /var/cache/srr-package{{ _srr_suffix }}
  block:
    - name: Install the package from a repository
      ansible.builtin.package:
        name: "{{ srr_package }}"
        state: present
      throttle: 1
      when: _srr_suffix not in ['.deb', '.rpm']

    - name: Copy the package file
      ansible.builtin.copy:
        src: "{{ [playbook_dir, srr_package | expanduser] | path_join }}"
        dest: "{{ _srr_copy }}"
        mode: "0644"
      diff: false
      register: _srr_copied
      when: _srr_suffix in ['.deb', '.rpm']

    - name: Install the deb
      ansible.builtin.apt:
        deb: "{{ _srr_copy }}"
      throttle: 1
      when: _srr_suffix == '.deb' and not (ansible_check_mode and _srr_copied is changed)

    - name: Install the rpm
      ansible.builtin.package:
        name: "{{ _srr_copy }}"
        state: present
        disable_gpg_check: true # the packages are not signed
      throttle: 1
      when: _srr_suffix == '.rpm' and not (ansible_check_mode and _srr_copied is changed)
