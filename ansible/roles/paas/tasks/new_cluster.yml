# A first server that was reinstalled must join the others, not start a second cluster.
- name: Look for the service on the other servers
  ansible.builtin.stat: {path: "{{ paas_unit }}", get_checksum: false, get_mime: false, get_attributes: false}
  delegate_to: "{{ item }}"
  loop: "{{ groups['paas_servers'] | default([]) | reject('eq', inventory_hostname) | list }}"
  register: paas_other_units

- name: Refuse to create a second cluster
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} would create a new cluster, but {{ paas_running | join(', ') }} run paas already.
      Set paas_first_server to one of those, and log in there as root.
  vars:
    paas_running: "{{ paas_other_units.results | selectattr('stat.exists') | map(attribute='item') | list }}"
  when: paas_running | length > 0
