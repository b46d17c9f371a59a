# Sign in as admin. The password: paas config get ADMIN_PASSWORD -a miniflux-web
x-paas:
  description: "Feed reader, with Postgres"
  tested: "Miniflux 2.3.6 from its Go module"

services:
  web:
    image: miniflux/miniflux:latest
    ports: ["8080"]
    depends_on: [db]
    environment:
      BASE_URL: ${SERVICE_URL_WEB}
      RUN_MIGRATIONS: "1"
      CREATE_ADMIN: "1"
      ADMIN_USERNAME: admin
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
    healthcheck:
      test: [CMD, /usr/bin/miniflux, -healthcheck, "http://127.0.0.1:8080/healthcheck"]
      interval: 10s
  db:
    image: postgres:17
    x-paas: {managed: {plan: small}}
