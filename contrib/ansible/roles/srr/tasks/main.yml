- name: Check the inventory
  ansible.builtin.assert:
    that:
      - _srr_servers | length > 0
      - _srr_servers | intersect(_srr_witnesses) | length == 0
      - ansible_play_batch | difference(_srr_hosts) | length == 0
      - srr_links is not string and srr_init_args is not string
    fail_msg: >-
      Each host of the play must be in either {{ srr_server_group }} or {{ srr_witness_group }}, and one must be a server.
      srr_links and srr_init_args must be lists.
    quiet: true

- name: Look for the files of SRR
  ansible.builtin.stat:
    path: "{{ item }}"
    get_checksum: false
    get_mime: false
    get_attributes: false
  loop:
    - /usr/bin/srrctl
    - /etc/srr/srr.yaml
    - /etc/srr/pki/cluster
  register: _srr_files

- name: Describe the host
  ansible.builtin.set_fact:
    _srr_host:
      id: "{{ inventory_hostname }}"
      name: "{{ srr_name }}"
      peer: "{{ _srr_peer }}"
      router_id: "{{ srr_router_id }}"
      installed: "{{ _srr_files.results[0].stat.exists }}"
      configured: "{{ _srr_files.results[1].stat.exists }}"
      enrolled: "{{ _srr_files.results[2].stat.exists }}"

- name: Install the package
  ansible.builtin.include_tasks: install.yml

- name: Find the cluster
  ansible.builtin.import_tasks: find.yml

- name: Found or start the cluster
  ansible.builtin.include_tasks: found.yml
  when: not _srr_contact

# Only --check gets here without a cluster.
- name: Manage the members
  ansible.builtin.include_tasks: members.yml
  when: _srr_contact | length > 0

- name: Apply the definitions
  ansible.builtin.include_tasks: definitions.yml
  when: _srr_contact | length > 0 and srr_definitions | length > 0
