# Sign in as admin. The password: paas config get ADMIN_PASSWORD -a gitea-web
# Git works over HTTPS. Registration and SSH are off.
x-paas:
  description: "Git hosting with issues and pull requests, with Postgres"
  tested: "Gitea 1.25.5 from conda-forge"

services:
  web:
    image: gitea/gitea:1-rootless
    ports: ["3000"]
    depends_on: [db]
    command:
      - sh
      - -ec
      - |
        set -- gitea --config "$$GITEA_APP_INI"
        "$$@" migrate
        "$$@" admin user list --admin | grep -q '^[0-9]' ||
          "$$@" admin user create --admin --username admin --email "$$ADMIN_EMAIL" --password "$$ADMIN_PASSWORD" --must-change-password=false
        exec "$$@" web
    environment:
      ADMIN_EMAIL: ${ADMIN_EMAIL:-admin@example.com}
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
      GITEA__server__ROOT_URL: ${SERVICE_URL_WEB}
      GITEA__server__DOMAIN: ${SERVICE_FQDN_WEB}
      GITEA__server__DISABLE_SSH: "true"
      GITEA__server__START_SSH_SERVER: "false"
      GITEA__security__INSTALL_LOCK: "true"
      GITEA__security__SECRET_KEY: ${SERVICE_PASSWORD_64_SECRET}
      GITEA__service__DISABLE_REGISTRATION: "true"
      GITEA__database__DB_TYPE: postgres
      GITEA__database__HOST: ${SERVICE_DATABASE_HOST_DB}:${SERVICE_DATABASE_PORT_DB}
      GITEA__database__NAME: ${SERVICE_DATABASE_NAME_DB}
      GITEA__database__USER: ${SERVICE_DATABASE_USER_DB}
      GITEA__database__PASSWD: ${SERVICE_DATABASE_PASSWORD_DB}
    volumes: ["data:/var/lib/gitea", "config:/etc/gitea"]
  db:
    image: postgres:17
    x-paas: {managed: {plan: small}}

volumes:
  data:
  config:
