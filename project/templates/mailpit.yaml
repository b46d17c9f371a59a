# The user and password to sign in: paas config get MP_UI_AUTH -a mailpit-web
# SMTP is private. To send from an app to port 1025: paas link APP mailpit-web
x-paas:
  description: "Mail catcher for development and staging"
  tested: "Mailpit 1.30.1 from conda-forge"

services:
  web:
    image: axllent/mailpit:latest
    ports: ["8025"]
    expose: ["1025"]
    environment:
      MP_DATABASE: /data/mailpit.db
      MP_UI_AUTH: admin:${SERVICE_PASSWORD_ADMIN}
      MP_DISABLE_VERSION_CHECK: "true"
    volumes: ["data:/data"]

volumes:
  data:
