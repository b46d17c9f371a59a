# A first server that was reinstalled must join the others, not start a second cluster.
- name: Look for identities on the other hosts
  ansible.builtin.command:
    argv: [sh, -es, "{{ hostvars[item].paas_settings.data | default('') }}"]
    stdin: "{{ paas_find_identity }}"
  delegate_to: "{{ item }}"
  loop: "{{ groups['paas_servers'] | default([]) | reject('eq', inventory_hostname) | list }}"
  check_mode: false
  changed_when: false
  register: paas_other_identities

- name: Refuse to create a second cluster
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} would create a new cluster, but {{ paas_running | join(', ') }} run paas already.
      Set paas_first_server to one of those, and log in there as root.
  vars:
    paas_running: "{{ paas_other_identities.results | selectattr('stdout') | map(attribute='item') | list }}"
  when: paas_running | length > 0
