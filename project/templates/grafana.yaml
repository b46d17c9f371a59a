# Sign in as admin. The password: paas config get GF_SECURITY_ADMIN_PASSWORD -a grafana-web
x-paas:
  description: "Dashboards for metrics and logs"

services:
  web:
    image: grafana/grafana:latest
    ports: ["3000"]
    environment:
      GF_SERVER_ROOT_URL: ${SERVICE_URL_WEB}
      GF_SECURITY_ADMIN_USER: admin
      GF_SECURITY_ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
      GF_SECURITY_SECRET_KEY: ${SERVICE_PASSWORD_64_SECRET}
      GF_USERS_ALLOW_SIGN_UP: "false"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
    volumes: ["data:/var/lib/grafana"]

volumes:
  data:
