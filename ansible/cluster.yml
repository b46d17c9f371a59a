# Installs, extends, reconfigures or upgrades a cluster, one node at a time: followers, the leader, then agents.
# It stops at the first failure. Nodes are not drained, because apps keep running while paas restarts.
- name: Find the leader
  hosts: paas_servers
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Read the cluster's status
      ansible.builtin.command: /usr/local/bin/paas status --json
      delegate_to: "{{ paas_first_server | default(groups['paas_servers'][0]) }}"
      run_once: true
      check_mode: false
      failed_when: false # there may be no cluster yet
      changed_when: false
      register: paas_cluster

    - name: Read the host name
      ansible.builtin.command: uname -n
      check_mode: false
      changed_when: false
      register: paas_uname

    - name: Mark the leader
      ansible.builtin.group_by: {key: paas_leader}
      when: >-
        paas_cluster.rc | default(1) == 0
        and (paas_cluster.stdout | from_json).leader == (paas_name | default('') or paas_uname.stdout.split('.')[0] | lower)
      changed_when: false

- name: Set up the other servers
  hosts: paas_servers:!paas_leader
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [paas]

- name: Set up the leader
  hosts: paas_servers:&paas_leader
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles: [paas]

- name: Set up the agents
  hosts: paas_agents
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [paas]
