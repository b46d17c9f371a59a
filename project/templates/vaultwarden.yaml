# Registration is off: invite users at /admin. The token: paas config get ADMIN_TOKEN -a vaultwarden-web
x-paas:
  description: "Password manager for Bitwarden clients"

services:
  web:
    image: vaultwarden/server:latest
    ports: ["80"]
    environment:
      DOMAIN: ${SERVICE_URL_WEB}
      SIGNUPS_ALLOWED: "false"
      ADMIN_TOKEN: ${SERVICE_PASSWORD_ADMIN}
      IP_HEADER: X-Forwarded-For
    volumes: ["data:/data"]

volumes:
  data:
