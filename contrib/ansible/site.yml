# ansible-playbook -i inventory.yml site.yml
- name: Set up an SRR cluster
  hosts: srr_servers:srr_witnesses
  become: true
  gather_facts: false
  # Install the programs of your services and open the firewall before the role.
  roles:
    - srr
