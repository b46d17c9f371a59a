# Sign in as admin. The password: paas config get ADMIN_PASSWORD -a umami-setup
x-paas:
  description: "Web analytics, with Postgres"

services:
  web:
    image: umamisoftware/umami:3
    ports: ["3000"]
    depends_on: [db]
    environment:
      APP_SECRET: ${SERVICE_PASSWORD_64_SECRET}
      TWO_FACTOR_ENCRYPTION_KEY: ${SERVICE_HEX_64_TWOFACTOR}
      DISABLE_TELEMETRY: "1"
    x-paas: {setup: setup}
  # Replaces the default password that Umami's first migration sets, and fails if it has another one.
  # Its volume records the success, so that you can change the password later.
  setup:
    image: umamisoftware/umami:3
    restart: "no"
    depends_on: [web]
    environment:
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
    command:
      - node
      - --input-type=module
      - -e
      - |
        import {existsSync, writeFileSync} from "node:fs";
        if (existsSync("/setup/done")) process.exit(0);
        const password = process.env.ADMIN_PASSWORD;
        const post = (path, body, headers) => fetch("http://web:3000/api/" + path,
          {method: "POST", headers: {"Content-Type": "application/json", ...headers}, body: JSON.stringify(body)});
        let response = await post("auth/login", {username: "admin", password: "umami"});
        if (response.ok) {
          const headers = {Authorization: "Bearer " + (await response.json()).token};
          response = await post("me/password", {currentPassword: "umami", newPassword: password}, headers);
        } else if (response.status === 401) {
          response = await post("auth/login", {username: "admin", password}); // an earlier run may have been interrupted
          if (response.status === 401) {
            console.error("Someone else has changed the password of admin. Destroy the database and its volume, and apply again.");
            console.error("If it was you, remove the service setup and x-paas.setup from the file.");
            process.exit(1);
          }
        }
        if (!response.ok) throw new Error("change the default password of admin now: " + await response.text());
        writeFileSync("/setup/done", "");
    volumes: ["setup:/setup"]
  db:
    image: postgres:17
    x-paas: {managed: {plan: small}}

volumes:
  setup:
