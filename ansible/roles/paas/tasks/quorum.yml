- name: Read the host name
  ansible.builtin.command: uname -n
  changed_when: false
  register: paas_uname

- name: Wait until the other servers are up
  ansible.builtin.command:
    argv: ["{{ paas_installed_binary }}", status, --json]
  delegate_to: "{{ paas_first_server }}"
  register: paas_status
  until: >-
    paas_status.rc == 0 and (paas_status.stdout | from_json).members
    | rejectattr('name', 'eq', paas_name or paas_uname.stdout.split('.')[0] | lower)
    | rejectattr('state', 'eq', 'up') | list | length == 0
  retries: "{{ paas_wait_seconds | int // 2 }}"
  delay: 2
  changed_when: false
