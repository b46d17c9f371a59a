# Sign in at /ghost as admin@example.com, or as ADMIN_EMAIL.
# The password: paas config get ADMIN_PASSWORD -a ghost-web
# Ghost supports only MySQL 8, so the database is a service with a volume, not a managed MariaDB.
x-paas:
  description: "Blog and newsletter, with MySQL"
  tested: "Ghost 6.65.0 from npm, MySQL 8 from conda-forge"

services:
  web:
    image: ghost:6
    ports: ["2368"]
    depends_on:
      mysql: {condition: service_healthy}
    # Without an owner, Ghost first runs on loopback and gets one, so that no visitor sees the setup page.
    command:
      - sh
      - -ec
      - |
        (cd current && node --input-type=module) <<'JS'
        import {spawn} from "node:child_process";
        import {once} from "node:events";
        const env = process.env;
        try {
          const db = await (await import("mysql2/promise")).createConnection({
            host: env.database__connection__host, database: env.database__connection__database,
            user: env.database__connection__user, password: env.database__connection__password});
          const [owners] = await db.query(`SELECT 1 FROM users u JOIN roles_users ru ON ru.user_id = u.id
            JOIN roles r ON r.id = ru.role_id WHERE r.name = 'Owner' AND u.status <> 'inactive'`);
          if (owners.length > 0) process.exit(0);
        } catch {} // no tables yet; in any other case, Ghost knows best
        console.log("starting Ghost on loopback for its setup");
        const ghost = spawn("docker-entrypoint.sh", ["node", "current/index.js"],
          {cwd: env.GHOST_INSTALL, stdio: "inherit", env: {...env, server__host: "127.0.0.1", server__port: "2369"}});
        ghost.on("exit", () => ghost.killed || process.exit(1));
        const url = "http://127.0.0.1:2369/ghost/api/admin/authentication/setup/";
        const headers = {"Content-Type": "application/json", "X-Forwarded-Proto": "https"};
        let response;
        while (!response?.ok) { // 503 while it migrates
          await new Promise(resolve => setTimeout(resolve, 250));
          response = await fetch(url, {headers}).catch(() => null);
        }
        if (!(await response.json()).setup[0].status) {
          const owner = {name: "Admin", blogTitle: "My site", email: env.ADMIN_EMAIL, password: env.ADMIN_PASSWORD};
          response = await fetch(url, {method: "POST", headers, body: JSON.stringify({setup: [owner]})});
          if (!response.ok) throw new Error(await response.text());
        }
        ghost.kill();
        await once(ghost, "exit");
        process.exit(0);
        JS
        exec docker-entrypoint.sh node current/index.js
    environment:
      ADMIN_EMAIL: ${ADMIN_EMAIL:-admin@example.com}
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
      url: ${SERVICE_URL_WEB}
      logging__transports: '["stdout"]'
      database__client: mysql
      database__connection__host: mysql
      database__connection__database: ghost
      database__connection__user: ghost
      database__connection__password: ${SERVICE_PASSWORD_MYSQL}
      # The code for a new device is sent by mail. Remove this line when the mail__ variables are set.
      security__staffDeviceVerification: "false"
    healthcheck: # the port opens before Ghost is ready
      test:
        - CMD
        - node
        - -e
        - |
          fetch("http://127.0.0.1:2368/ghost/api/admin/site/", {headers: {"X-Forwarded-Proto": "https"}})
            .then(r => process.exit(r.ok ? 0 : 1))
      interval: 15s
      timeout: 10s
      start_period: 10m
    volumes: ["content:/var/lib/ghost/content"]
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
