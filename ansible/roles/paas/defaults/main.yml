# ../../../README.md describes these.
paas_binary: ""
paas_role: "{{ 'agent' if 'paas_agents' in group_names else 'server' }}"
paas_first_server: "{{ groups['paas_servers'][0] }}"
paas_domain: ""
paas_acme_email: ""
paas_name: ""
paas_zone: ""
paas_advertise: ""
paas_settings: {}
paas_unset: []
paas_skip_checks: []
paas_wait_seconds: 180
