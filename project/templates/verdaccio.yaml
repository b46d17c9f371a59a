# Run "npm login" as admin. The password: paas config get ADMIN_PASSWORD -a verdaccio-web
# Every package needs a login, registration is off, and no public registry is proxied.
x-paas:
  description: "Private npm registry"
  tested: "Verdaccio 6.10.4 from npm"

services:
  web:
    image: verdaccio/verdaccio:6
    ports: ["4873"]
    command:
      - sh
      - -ec
      - |
        users=/verdaccio/storage/htpasswd
        [ -s $$users ] || node -p '"admin:{SHA}" + crypto.hash("sha1", process.env.ADMIN_PASSWORD, "base64")' >$$users
        exec verdaccio --config /verdaccio/conf/config.yaml --listen http://0.0.0.0:4873
    environment:
      ADMIN_PASSWORD: ${SERVICE_PASSWORD_ADMIN}
      VERDACCIO_PUBLIC_URL: ${SERVICE_URL_WEB}
    configs:
      - {source: settings, target: /verdaccio/conf/config.yaml}
    volumes: ["storage:/verdaccio/storage"]

configs:
  settings:
    content: |
      storage: /verdaccio/storage/data
      auth:
        htpasswd: {file: /verdaccio/storage/htpasswd, max_users: -1}
      packages:
        "**": {access: $$authenticated, publish: $$authenticated, unpublish: $$authenticated}
      log: {type: stdout, format: pretty, level: warn}

volumes:
  storage:
