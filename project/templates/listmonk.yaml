# Sign in at /admin as admin. The password: paas config get LISTMONK_ADMIN_PASSWORD -a listmonk-web
# Then set the root URL and an SMTP server in the settings.
x-paas:
  description: "Newsletters and mailing lists, with Postgres"

services:
  web:
    image: listmonk/listmonk:latest
    ports: ["9000"]
    depends_on: [db]
    command:
      - sh
      - -ec
      - |
        set -- ./listmonk --config ''
        "$$@" --install --idempotent --yes
        "$$@" --upgrade --yes
        exec "$$@"
    environment:
      LISTMONK_ADMIN_USER: admin
      LISTMONK_ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
      LISTMONK_app__address: 0.0.0.0:9000
      LISTMONK_db__host: ${SERVICE_DATABASE_HOST_DB}
      LISTMONK_db__port: ${SERVICE_DATABASE_PORT_DB}
      LISTMONK_db__database: ${SERVICE_DATABASE_NAME_DB}
      LISTMONK_db__user: ${SERVICE_DATABASE_USER_DB}
      LISTMONK_db__password: ${SERVICE_DATABASE_PASSWORD_DB}
      LISTMONK_db__ssl_mode: disable
      LISTMONK_db__max_open: "20"
    volumes: ["uploads:/listmonk/uploads"]
  db:
    image: postgres:17
    x-paas: {managed: {plan: small}}

volumes:
  uploads:
