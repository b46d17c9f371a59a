# What fill adds for format 3, after all of format 2.

. "$(dirname "${BASH_SOURCE[0]}")/format2.sh"
eval "format2_$(declare -f before_backup)"
eval "format2_$(declare -f after_restore)"
forge=http://127.0.0.1:27081 issuer=http://127.0.0.1:27082

# before_backup makes records that end up in the snapshot.
before_backup() {
  format2_before_backup
  echo registry-secret | $paas registry login ${mock#http://} --username ci --all
  ssh-keygen -q -t ed25519 -N '' -C deploy -f $root/deploy-key
  $paas keys add $root/deploy-key.pub --app blog
  serve_issuer
  $paas token allow pipeline -a blog --issuer $issuer --claim project_id=20
  $paas reviews on -a blog --inherit GREETING --max 2
}

# serve_issuer publishes the signing key of a CI system.
serve_issuer() {
  local modulus
  modulus=$(openssl genrsa 2048 | openssl rsa -noout -modulus | cut -d= -f2 | basenc -d --base16 | basenc -w0 --base64url | tr -d =)
  mkdir -p $root/issuer/.well-known
  printf '{"issuer": "%s", "jwks_uri": "%s/keys"}' $issuer $issuer >$root/issuer/.well-known/openid-configuration
  printf '{"keys": [{"kty": "RSA", "use": "sig", "alg": "RS256", "kid": "1", "e": "AQAB", "n": "%s"}]}' "$modulus" >$root/issuer/keys
  python3 -m http.server -b 127.0.0.1 -d $root/issuer "${issuer##*:}" >/dev/null 2>&1 &
  eventually curl -fs --noproxy '*' $issuer/keys
}

# after_restore makes records that end up in the log.
after_restore() {
  format2_after_restore
  fill_project
  fill_source
  fill_rollback
  rm $root/final.backup
  $paas backup create $root/final.backup --passphrase-file $root/passphrase
}

# fill_project applies a project, prunes a service, and rolls another back to other mounts.
fill_project() {
  mkdir -p $root/wiki/pages; cd $root/wiki
  echo a-page >pages/index.html
  printf 'FROM busybox\nVOLUME /var/lib/store\n' >Dockerfile
  cat >compose.yaml <<'D'
x-base: &base {image: busybox, init: true, mem_limit: 32m, stop_grace_period: 1s, command: httpd -f -p 80}
configs:
  settings: {content: "key=${SERVICE_PASSWORD_KEY}"}
services:
  web:
    <<: *base
    ports: ["80"]
    environment: {KEY: $SERVICE_PASSWORD_KEY}
    configs: [{source: settings, target: /etc/settings}]
    volumes: [./pages:/www, "data:/data:ro"]
    healthcheck: {test: "true", interval: 1s}
    depends_on: {migrate: {condition: service_completed_successfully}}
    x-paas: {domains: [wiki.example.test], links: {kv: CACHE_URL}}
  db:
    <<: *base
    image: wiki-db
    build: .
    environment: {KEY: $SERVICE_PASSWORD_KEY}
    volumes: [data:/data]
    x-paas: {tcp: [{port: "27432:80", allow: [192.0.2.0/24]}]}
  migrate: {<<: *base, command: "true"}
  pruned: {<<: *base, environment: {KEY: $SERVICE_PASSWORD_PRUNED}, volumes: [kept:/kept]}
D
  $paas apply --yes
  sed -i '/pruned:/d; s#\[data:/data\]#[data:/moved]#' compose.yaml
  $paas apply --yes --prune
  $paas rollback -a wiki-db --yes
}

# fill_source deploys from a Git server, with a review app and a promotion.
fill_source() {
  git init -q -b main $root/docs.git; cd $root/docs.git
  printf 'FROM busybox\nCMD httpd -f -p $PORT\n' >Dockerfile
  printf '[process.web]\nstop_grace = "1s"\n' >paas.toml
  git add -A; git commit -qm docs; git branch draft
  python3 - $forge $root 2>/dev/null <<'P' &
import http.server, subprocess, sys
class Git(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path, _, query = self.path.partition("?")
        env = {"GIT_PROJECT_ROOT": sys.argv[2], "GIT_HTTP_EXPORT_ALL": "1", "PATH_INFO": path.removeprefix("/team"),
               "QUERY_STRING": query, "REQUEST_METHOD": self.command, "CONTENT_TYPE": self.headers.get("Content-Type", "")}
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.wfile.write(b"HTTP/1.0 200 OK\r\n" + subprocess.run(["git", "http-backend"], input=body, env=env, capture_output=True).stdout)
    do_POST = do_GET
http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1].rsplit(":", 1)[1])), Git).serve_forever()
P
  cd $root
  eventually curl -fs --noproxy '*' $forge
  for app in docs live; do
    $paas apps create $app --no-remote
    $paas ps resize web --memory 32M -a $app
  done
  echo source-secret | $paas source set $forge/team/docs.git --forge none --username ci --token - -a docs
  eventually sh -c "$paas releases -a docs --json | grep -q succeeded"
  $paas reviews on -a docs
  $paas reviews create --branch draft -a docs
  eventually sh -c "$paas ps -a \$($paas cluster export | grep -o 'docs-[a-z-]*draft[a-z0-9-]*' | head -1) | grep -q healthy"
  $paas promote docs live
}

# fill_rollback rolls back across a relink and a job. This version then leaves the variable on the old database, and
# drops the job. Its log must replay to exactly that.
fill_rollback() {
  $paas link live kv
  $paas databases restore kv kv2
  $paas link live kv2 --replace
  $paas jobs set dropped @daily true -a live
  $paas rollback v2 -a live --yes
  $paas jobs set report '30 2 * * *' 'echo a-report' --timezone Europe/Berlin -a live
  $paas jobs run report -a live
  $paas ps check web --kind tcp --boot 3m -a live
  $paas ports open 27379:6379 --allow 192.0.2.7 -a kv2
  echo app-secret | $paas registry login ${mock#http://}/team --username live -a live
}
