paas_installed_binary: /usr/local/bin/paas
paas_unit: /etc/systemd/system/paas.service
paas_is_first: "{{ inventory_hostname == paas_first_server }}"
paas_joins: "{{ not paas_is_first and not paas_unit_file.stat.exists }}"
paas_result: "{{ paas_joined if paas_joins else paas_installed }}"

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
