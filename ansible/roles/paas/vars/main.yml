paas_installed_binary: /usr/local/bin/paas
paas_is_first: "{{ inventory_hostname == paas_first_server }}"
paas_is_node: "{{ paas_identity.stdout | length > 0 }}"
paas_joins: "{{ not paas_is_first and not paas_is_node }}"
paas_result: "{{ paas_joined if paas_joins else paas_installed }}"

# Prints the path of the node's identity, if the host has one. The unit proves nothing: it outlives a lost data disk.
# The data directory is $1, or else that of the installed settings.
paas_find_identity: |
  dir=$1 settings=/etc/paas/server.env
  if [ -z "$dir" ] && [ -e $settings ]; then
    dir=$(sed -nE 's/^PAAS_FLAGS=(.*[ "])?--?data[= ]+([^ "]+).*/\2/p' $settings | tail -n 1)
  fi
  file=${dir:-/var/lib/paas}/node/node.pem
  if [ -e "$file" ]; then echo "$file"; fi

# A list in paas_settings repeats its flag.
paas_install_command: >-
  {% set argv = [paas_staging.path ~ '/paas' if paas_staging.path is defined else paas_installed_binary, 'install', '--json'] -%}
  {% set flags = {'name': paas_name, 'zone': paas_zone, 'advertise': paas_advertise,
                  'domain': paas_domain if paas_is_first else '', 'acme-email': paas_acme_email if paas_role == 'server' else '',
                  'join': paas_role if paas_joins else ''} -%}
  {% for name, value in flags.items() if value | string -%}
  {%   set _ = argv.append('--%s=%s' % (name, value)) -%}
  {% endfor -%}
  {% for name, values in paas_settings.items() -%}
  {%   for value in [values] | flatten -%}
  {%     set _ = argv.append('--set=%s=%s' % (name, value | lower if value is boolean else value)) -%}
  {%   endfor -%}
  {% endfor -%}
  {{ argv + paas_unset | map('regex_replace', '^', '--unset=') | list
          + paas_skip_checks | map('regex_replace', '^', '--skip-check=') | list
          + ([] if paas_is_first else ['--no-login']) }}
