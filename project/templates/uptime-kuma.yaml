# Sign in as admin. The password: paas config get ADMIN_PASSWORD -a uptime-kuma-setup
# Ping monitors do not work, because containers get no raw sockets.
x-paas:
  description: "Uptime monitoring and status pages"

services:
  web:
    image: louislam/uptime-kuma:2
    ports: ["3001"]
    environment:
      UPTIME_KUMA_DB_TYPE: sqlite
    volumes: ["data:/app/data"]
    x-paas: {setup: setup}
  # Creates the first user, which the first visitor would otherwise do, and fails if there is one.
  # Its volume records the success for later releases.
  setup:
    image: louislam/uptime-kuma:2
    restart: "no"
    depends_on: [web]
    environment:
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
    command:
      - node
      - -e
      - |
        const finish = (code, message) => { console.log(message); process.exit(code); };
        const fs = require("node:fs");
        if (fs.existsSync("/setup/done")) finish(0, "Uptime Kuma is set up already");
        const socket = require("socket.io-client").io("http://web:3001");
        setTimeout(finish, 120000, 1, "Uptime Kuma did not respond; check its logs, and apply again");
        const poll = setInterval(() => socket.connected && socket.emit("needSetup", needed => {
          clearInterval(poll);
          if (!needed) finish(1, "Someone else has created the first user. Destroy web and its volume, and apply again.\n" +
            "If it was you, remove the service setup and x-paas.setup from the file.");
          socket.emit("setup", "admin", process.env.ADMIN_PASSWORD, result => {
            if (result.ok) fs.writeFileSync("/setup/done", "");
            finish(result.ok ? 0 : 1, result.msg);
          });
        }), 1000);
    volumes: ["setup:/setup"]

volumes:
  data:
  setup:
