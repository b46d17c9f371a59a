# Sign in at /ghost as admin@example.com, or as ADMIN_EMAIL.
# The password: paas config get ADMIN_PASSWORD -a ghost-setup
# Ghost supports only MySQL 8, so the database is a service with a volume, not a managed MariaDB.
x-paas:
  description: "Blog and newsletter, with MySQL"
  tested: "Ghost 6.65.0 from npm, MySQL 8 from conda-forge"

services:
  web:
    image: ghost:6.65.0
    ports: ["2368"]
    depends_on:
      mysql: {condition: service_healthy}
    environment:
      url: ${SERVICE_URL_WEB}
      logging__transports: '["stdout"]'
      database__client: mysql
      database__connection__host: mysql
      database__connection__database: ghost
      database__connection__user: ghost
      database__connection__password: ${SERVICE_PASSWORD_MYSQL}
      # The code for a new device is sent by mail. Remove this line when the mail__ variables are set.
      security__staffDeviceVerification: "false"
    volumes: ["content:/var/lib/ghost/content"]
  setup:
    image: ghost:6.65.0
    restart: "no"
    depends_on: [web]
    environment:
      ADMIN_EMAIL: ${ADMIN_EMAIL:-admin@example.com}
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
    command:
      - node
      - --input-type=module
      - -e
      - |
        const url = "http://web:2368/ghost/api/admin/authentication/setup/";
        const headers = {"Content-Type": "application/json", "X-Forwarded-Proto": "https"};
        let response;
        for (let i = 0; i < 1200 && !response?.ok; i++) { // 503 while it migrates
          await new Promise(resolve => setTimeout(resolve, 250));
          response = await fetch(url, {headers}).catch(() => null);
        }
        if (!response?.ok) throw new Error("Ghost did not start");
        if ((await response.json()).setup[0].status) {
          console.log("Ghost has an owner already");
        } else {
          const owner = {name: "Admin", blogTitle: "My site", email: process.env.ADMIN_EMAIL, password: process.env.ADMIN_PASSWORD};
          response = await fetch(url, {method: "POST", headers, body: JSON.stringify({setup: [owner]})});
          if (!response.ok) throw new Error(await response.text());
        }
  mysql:
    image: mysql:8.4
    expose: ["3306"]
    environment:
      MYSQL_DATABASE: ghost
      MYSQL_USER: ghost
      MYSQL_PASSWORD: ${SERVICE_PASSWORD_MYSQL}
      MYSQL_ROOT_PASSWORD: ${SERVICE_PASSWORD_ROOT}
    healthcheck:
      test: [CMD, mysqladmin, ping, --host=127.0.0.1]
      interval: 10s
      start_period: 5m
    volumes: ["database:/var/lib/mysql"]

volumes:
  content:
  database:
