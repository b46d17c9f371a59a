- name: Check the variables
  ansible.builtin.assert:
    quiet: true
    that:
      - paas_binary is file
      - paas_role in ['server', 'agent']
      - paas_role == 'server' or not paas_is_first
      - paas_domain | length > 0
    fail_msg: >-
      Set paas_binary to a Linux binary of paas on this machine, and paas_domain to the cluster's domain.
      paas_role must be server or agent, and the first server cannot be an agent.

- name: Look for the node's identity
  ansible.builtin.command:
    argv: [sh, -es, "{{ paas_settings.data | default('') }}"]
    stdin: "{{ paas_find_identity }}"
  check_mode: false
  changed_when: false
  register: paas_identity

- name: Check that no cluster exists yet
  ansible.builtin.include_tasks: new_cluster.yml
  when: paas_is_first and not paas_is_node

- name: Read the checksum of the installed binary
  ansible.builtin.stat: {path: "{{ paas_installed_binary }}", checksum_algorithm: sha256, get_mime: false, get_attributes: false}
  register: paas_old_binary

- name: Read the checksum of the wanted binary
  ansible.builtin.stat: {path: "{{ paas_binary }}", checksum_algorithm: sha256, follow: true, get_mime: false, get_attributes: false}
  delegate_to: localhost
  become: false
  register: paas_new_binary

# paas install copies itself into place. Check mode needs the binary too, for the dry run. /tmp may forbid programs.
- name: Create a temporary directory
  ansible.builtin.tempfile: {state: directory, path: /var/lib, prefix: paas-ansible.}
  when: paas_old_binary.stat.checksum | default('') != paas_new_binary.stat.checksum
  check_mode: false
  changed_when: false
  register: paas_staging

- name: Install
  block:
    - name: Copy the binary there
      ansible.builtin.copy: {src: "{{ paas_binary }}", dest: "{{ paas_staging.path }}/paas", mode: "0755"}
      when: paas_staging.path is defined
      check_mode: false
      diff: false
      changed_when: false

    - name: Run paas install
      ansible.builtin.include_tasks: install.yml
  always:
    - name: Remove the temporary directory
      ansible.builtin.file: {path: "{{ paas_staging.path }}", state: absent}
      when: paas_staging.path is defined
      check_mode: false
      diff: false
      changed_when: false
