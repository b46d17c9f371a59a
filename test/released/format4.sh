# What fill adds for format 4, after all of format 3.

. "$(dirname "${BASH_SOURCE[0]}")/format3.sh"
eval "format3_$(declare -f before_backup)"
eval "format3_$(declare -f after_restore)"

# before_backup makes records that end up in the snapshot.
before_backup() {
  format3_before_backup
  $paas settings set build-time=30m
  $paas apps create tool --no-remote
  $paas projects create tools --adopt tool
  $paas config set -p tools TEAM=platform 'CHANNEL:=#${TEAM}'
  $paas access add sam --role viewer -p tools
  $paas access add vera --role visitor -a tool
  $paas traffic set --sign-in --except /hooks --timeout 2m -a tool
  $paas projects protect tools
  $paas token create watcher --scope agent-read --app blog
}

# after_restore makes records that end up in the log.
after_restore() {
  format3_after_restore
  fill_environments
  fill_leftover
  fill_commits
  fill_invitations
  rm $root/final.backup
  $paas backup create $root/final.backup --passphrase-file $root/passphrase
}

# fill_environments makes a protected project whose settings come from its file and from commands, and clones it.
fill_environments() {
  mkdir $root/acme; cd $root/acme
  cat >compose.yaml <<'D'
x-base: &base {image: busybox, init: true, mem_limit: 32m, stop_grace_period: 1s, command: httpd -f -p 80, expose: ["80"]}
configs:
  settings: {content: "key=${SERVICE_PASSWORD_KEY}"}
services:
  web:
    <<: *base
    ports: ["80"]
    environment: {MODE: file, KEY: $SERVICE_PASSWORD_KEY, QUEUE_URL: "redis://cache:6379/1"}
    configs: [{source: settings, target: /etc/settings}]
    volumes: [uploads:/uploads]
    depends_on: [cache]
    x-paas: {traffic: {rate: 100/s}}
  admin:
    <<: *base
    image: acme-admin
    build: {dockerfile_inline: "FROM busybox\nARG TOKEN", args: {TOKEN: a-build-argument}}
    ports: ["80"]
    x-paas: {traffic: {allow: [198.51.100.0/24], sign_in: true}}
  cache: {image: "valkey/valkey:8", x-paas: {managed: {plan: tiny}}}
D
  $paas apply --yes
  $paas config set -p acme SENTRY_DSN=shared-dsn REGION=eu
  $paas link acme-admin acme-cache --as CACHE_URL
  $paas config set -a acme-admin REGION=us 'JOBS_URL:=${CACHE_URL}/2' "COPIED_URL=$($paas config get CACHE_URL -a acme-admin)"
  $paas config set -a acme-web OWN=command
  $paas jobs set tidy @daily true -a acme-admin
  $paas traffic set --allow 192.0.2.0/24 --header 'X-Robots-Tag: none' -a acme-web
  $paas domains add acme.example.test -a acme-web
  $paas domains add acme.example.test/admin --strip -a acme-admin
  $paas ports open 27053:53/udp --allow 192.0.2.7 -a acme-admin
  $paas access add sam --role developer -p acme
  $paas projects clone acme staging --inherit SENTRY_DSN --yes
  $paas access add vera --role developer -p acme-staging
  $paas projects protect acme
}

# fill_leftover destroys a project, but not its volume. This version keeps its shared variables with that.
fill_leftover() {
  mkdir $root/former; cd $root/former
  cat >compose.yaml <<'D'
services:
  store: {image: busybox, init: true, mem_limit: 32m, command: sleep 100000, volumes: [data:/data], environment: {KEY: $SERVICE_PASSWORD_KEY}}
D
  $paas apply --yes
  $paas config set -p former PAY_TOKEN=a-former-token
  $paas projects destroy former --confirm former
}

# fill_commits adds a repository as the source of a project, and as a catalog.
fill_commits() {
  git init -q -b main $root/notes.git; cd $root/notes.git
  echo 'services: {worker: {image: busybox, init: true, mem_limit: 32m, command: sleep 100000, environment: {HOOK: $WEBHOOK}}}' >compose.yaml
  git add -A; git commit -qm notes
  cd $root
  $paas projects create notes
  $paas config set -p notes WEBHOOK=a-webhook
  $paas source set $forge/team/notes.git --forge none -p notes
  eventually sh -c "$paas releases -a notes-worker --json | grep -q succeeded"
  $paas templates add team $forge/team/notes.git
}

# fill_invitations lets two owners create credentials, and removes one of the two. This version keeps all credentials.
fill_invitations() {
  local owner login
  for owner in olga leaver; do
    login=$($paas users invite $owner --role owner 2>&1 | grep -o 'paas login .*')
    mkdir $root/$owner
    HOME=$root/$owner $paas ${login#paas }
    HOME=$root/$owner $paas users invite guest-of-$owner --role viewer
    HOME=$root/$owner $paas join create --role agent --ttl 7d
  done
  $paas users remove leaver
}
