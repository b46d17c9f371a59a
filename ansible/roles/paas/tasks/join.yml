- name: Check the login on the first server
  ansible.builtin.command:
    argv: ["{{ paas_installed_binary }}", whoami]
  delegate_to: "{{ paas_first_server }}"
  changed_when: false

- name: Create a join token
  ansible.builtin.command:
    argv: ["{{ paas_installed_binary }}", join, create, "--role={{ paas_role }}", --ttl=30m]
  delegate_to: "{{ paas_first_server }}"
  no_log: true
  changed_when: true
  register: paas_join_token

# Ansible's "environment" would put the token on a command line.
- name: Install paas with the token
  ansible.builtin.command:
    argv: "{{ ['sh', '-c', 'read -r PAAS_JOIN && export PAAS_JOIN && exec \"$@\"', 'sh'] + paas_install_command }}"
    stdin: "{{ paas_join_token.stdout }}"
  no_log: true
  failed_when: false
  changed_when: true
  register: paas_joined
