# Sign in as admin. The password: paas config get ADMIN_PASSWORD -a umami-setup
x-paas:
  description: "Web analytics, with Postgres"

services:
  web:
    image: umamisoftware/umami:3.4.1
    ports: ["3000"]
    depends_on: [db]
    environment:
      APP_SECRET: ${SERVICE_PASSWORD_64_SECRET}
      DISABLE_TELEMETRY: "1"
  # Replaces the default password that Umami's first migration sets.
  setup:
    image: umamisoftware/umami:3.4.1
    restart: "no"
    depends_on: [web]
    environment:
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
    command:
      - node
      - --input-type=module
      - -e
      - |
        const post = (path, body, headers) => fetch("http://web:3000/api/" + path,
          {method: "POST", headers: {"Content-Type": "application/json", ...headers}, body: JSON.stringify(body)});
        let response = await post("auth/login", {username: "admin", password: "umami"});
        if (response.status === 401) {
          console.log("the default password is changed already");
        } else {
          if (response.ok) {
            const headers = {Authorization: "Bearer " + (await response.json()).token};
            response = await post("me/password", {currentPassword: "umami", newPassword: process.env.ADMIN_PASSWORD}, headers);
          }
          if (!response.ok) throw new Error("change the default password of admin now: " + await response.text());
        }
  db:
    image: postgres:17
    x-paas: {managed: {plan: small}}
