# A first server that was reinstalled must join the others or be restored, not start a second cluster.
- name: Look for identities on the other hosts
  ansible.builtin.command:
    argv: [sh, -es, "{{ hostvars[item].paas_settings.data | default('') }}"]
    stdin: "{{ paas_find_identity }}"
  delegate_to: "{{ item }}"
  loop: >-
    {{ (groups['paas_servers'] | default([]) + groups['paas_agents'] | default([])) | reject('eq', inventory_hostname) | list }}
  check_mode: false
  changed_when: false
  register: paas_other_identities

- name: Refuse to create a second cluster
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} would create a new cluster, but there is one already, on {{ paas_members | join(', ') }}.
      {% if paas_surviving_servers -%}
      Set paas_first_server to {{ paas_surviving_servers | join(' or ') }}, and log in there as root.
      {%- else -%}
      It has no server left. Restore it on {{ inventory_hostname }} with "paas server --restore" (docs/data/backups.md), and run
      the playbook again. To start anew instead, first run "paas uninstall --purge" on each agent.
      {%- endif %}
  vars:
    paas_members: "{{ paas_other_identities.results | selectattr('stdout') | map(attribute='item') | list }}"
    paas_surviving_servers: "{{ paas_members | select('in', groups['paas_servers'] | default([])) | list }}"
  when: paas_members | length > 0
