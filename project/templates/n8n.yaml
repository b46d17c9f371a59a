# Sign in as admin@example.com, or as ADMIN_EMAIL. The password: paas config get ADMIN_PASSWORD -a n8n-web
# n8n resets its owner to these values at each start.
x-paas:
  description: "Workflow automation, with Postgres"
  tested: "n8n 2.41.1 from npm"

services:
  web:
    image: n8nio/n8n:stable
    ports: ["5678"]
    depends_on: [db]
    init: true
    entrypoint: [sh, -ec]
    command:
      - |
        hash='require("/usr/local/lib/node_modules/n8n/node_modules/bcryptjs").hashSync(process.env.ADMIN_PASSWORD, 10)'
        N8N_INSTANCE_OWNER_PASSWORD_HASH=$$(node -p "$$hash") exec /docker-entrypoint.sh
    environment:
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
      N8N_INSTANCE_OWNER_MANAGED_BY_ENV: "true"
      N8N_INSTANCE_OWNER_EMAIL: ${ADMIN_EMAIL:-admin@example.com}
      N8N_INSTANCE_OWNER_FIRST_NAME: Instance
      N8N_INSTANCE_OWNER_LAST_NAME: Owner
      N8N_ENCRYPTION_KEY: ${SERVICE_PASSWORD_64_ENCRYPTION}
      N8N_HOST: ${SERVICE_FQDN_WEB}
      N8N_EDITOR_BASE_URL: ${SERVICE_URL_WEB}
      WEBHOOK_URL: ${SERVICE_URL_WEB}
      N8N_PROXY_HOPS: "1"
      N8N_DIAGNOSTICS_ENABLED: "false"
      DB_TYPE: postgresdb
      DB_POSTGRESDB_HOST: ${SERVICE_DATABASE_HOST_DB}
      DB_POSTGRESDB_PORT: ${SERVICE_DATABASE_PORT_DB}
      DB_POSTGRESDB_DATABASE: ${SERVICE_DATABASE_NAME_DB}
      DB_POSTGRESDB_USER: ${SERVICE_DATABASE_USER_DB}
      DB_POSTGRESDB_PASSWORD: ${SERVICE_DATABASE_PASSWORD_DB}
    healthcheck:
      test: [CMD, node, -e, "fetch('http://127.0.0.1:5678/healthz/readiness').then(r => process.exit(r.ok ? 0 : 1))"]
      interval: 15s
      timeout: 10s
      start_period: 5m
    volumes: ["data:/home/node/.n8n"]
  db:
    image: postgres:17
    x-paas: {managed: {plan: small}}

volumes:
  data:
