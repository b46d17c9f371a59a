- name: Plan the installation
  ansible.builtin.command:
    argv: "{{ paas_install_command + ['--dry-run'] }}"
  check_mode: false
  changed_when: false
  register: paas_dry_run

- name: Show the steps
  ansible.builtin.debug:
    msg: "{{ (paas_dry_run.stdout | from_json).steps }}"
  when: (paas_dry_run.stdout | from_json).steps | length > 0
  changed_when: ansible_check_mode

- name: Change the host
  when: not ansible_check_mode and (paas_dry_run.stdout | from_json).steps | length > 0
  block:
    - name: Protect the quorum
      ansible.builtin.include_tasks: quorum.yml
      when: paas_role == 'server' and 'restart paas' in paas_dry_run.stdout

    - name: Join the cluster
      ansible.builtin.include_tasks: join.yml
      when: paas_joins

    - name: Install paas
      ansible.builtin.command:
        argv: "{{ paas_install_command }}"
      when: not paas_joins
      no_log: true # the output has a sign-in link
      failed_when: false
      changed_when: true
      register: paas_installed

    - name: Report a failure
      ansible.builtin.fail:
        msg: "{{ paas_result.stderr | default(paas_result.msg) }}"
      when: paas_result.rc | default(1) != 0

    - name: Wait until the cluster shows the node as up
      ansible.builtin.command:
        argv: ["{{ paas_installed_binary }}", nodes, --json]
      delegate_to: "{{ paas_first_server }}"
      vars:
        paas_node: "{{ paas_result.stdout | from_json }}"
      register: paas_nodes
      until: >-
        paas_nodes.rc == 0 and paas_nodes.stdout | from_json
        | selectattr('name', 'eq', paas_node.name) | selectattr('version', 'eq', paas_node.version)
        | selectattr('state', 'eq', 'up') | selectattr('restart', 'undefined') | list | length > 0
      retries: "{{ paas_wait_seconds | int // 2 }}"
      delay: 2
      changed_when: false
