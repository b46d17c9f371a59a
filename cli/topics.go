package cli

// topics are pages that belong to no command.
var topics = map[string]string{
	"exit-codes": `paas exit codes

  0    done; for deploys: healthy
  1    failed, other
  2    usage error, or input needed and nobody to ask
  3    not found
  4    login needed, or denied
  5    conflict: a deploy is in progress, the name is taken
  6    the release was built but did not become healthy; it was reverted
  7    not placeable: capacity or constraints; nothing is built: a disk is full
  8    waited until --timeout; the operation goes on, the text names it
  9    build failed
  10   paas config import --diff --exit-code: something would change
  130  interrupted; the text says what still runs
  n    run, exec: the command's own code
`,
	"limits": `what one deploy may hold

  100,000 files and folders   in a source tree
  2 GiB                       of a source tree, unpacked
  1 GiB                       of it for a build: .dockerignore names what it does not need
  2 GiB                       for the pack of one git push
  1.5 GiB                     of memory to unpack it, or half the host's
  256 KiB                     for each of paas.toml, Procfile and app.json
  100 levels                  of folders in folders

  What is more is refused, and what serves goes on serving. git push exits with 1,
  paas deploy with 9.

what one request may take

  10 s                        for the TLS handshake, and 10 s for the head of each request
  32 KiB                      for that head
  55 s                        without a byte of the request; then the router says 408 H-slow-body
  30 s                        from its end to the first byte of the answer; then 504 H-timeout
  55 s                        without a byte from either side, or in which the client takes nothing of
                              the answer; then the connection ends; WebSockets may be silent
  4,096                       requests and WebSockets of one app at once, fewer on hosts with less than
                              2 GB; then 503 H-busy
  1 KiB                       in 55 s from who sends a request, while half of those are in use
  60 s                        that a connection is kept without a request
  250                         requests at once on one HTTP/2 connection

  What takes longer answers at once and works on: in a worker, or as a stream.

what hosts wait for

  4 s                         of silence until a host is down and its replicas are placed elsewhere
  20 s                        that a request waits while no server leads
  1 h                         that a join string is good, or --ttl: 1 min to 7 d; it lets one host in
  30 days                     of a host's certificate, renewed after 20: off for longer, it joins anew
`,
	"cluster": `cluster: several hosts

  paas server --data DIR --advertise IP --zone a --domain NAME      makes one, and prints join strings
  paas server --data DIR --advertise IP --zone b --join 'paas://…'  comes into it
  paas agent  --data DIR --advertise IP --zone c --join 'paas://…'  runs apps only; --router: and a router

  Servers keep the state, the images and the repositories. A change counts when a majority of them
  has it: of three one may be lost, of five two. Any server and any router may be asked.

  paas join create --role server     another string; it lets one host in, within an hour
  paas nodes                         the hosts; info, label, cordon, drain, uncordon, remove
  paas nodes drain NODE --watch      everything moves, started elsewhere before it ends here
  paas cluster status                who leads, who votes, how many may still be lost

  a host is silent for 4 s           its replicas start elsewhere, zones evenly filled
  the server that leads dies         another one leads within a second; requests wait for it
  most servers are down              nothing can be changed; apps, agents and routers go on
  most servers are lost for good     paas cluster recover --data DIR, on one that is left

  Hosts reach each other at one TCP port, 7443 (--listen), with certificates of the cluster's own.
  Its UDP twin lets hosts that lost all others find them again, on the same network.

  More: docs/cluster.md
`,
	"environment": `paas environment

  PAAS_APP              app, like --app
  PAAS_CONTEXT          context, like --context
  PAAS_SERVER           server to talk to without a context, with PAAS_TOKEN and PAAS_CA_FILE
  PAAS_TOKEN            token, instead of the context's
  PAAS_CA_FILE          authority (PEM) that the server must be signed by, instead of the context's
  PAAS_HOME             contexts and credentials (default $XDG_CONFIG_HOME/paas or ~/.config/paas)
  PAAS_OUTPUT=json      like --json
  PAAS_PROGRESS         like --progress
  PAAS_BACKUP_PASSPHRASE
  PAAS_ACME_EAB_KEY     key for paas server --acme-eab-kid, instead of a file
  PAAS_ACME_SECOND_EAB_KEY  the same for --acme-second-eab-kid
  NO_COLOR, FORCE_COLOR, CI
`,
	"apps-of-folders": `how paas knows which app is meant

  1  -a, --app NAME
  2  -r, --remote NAME: the app of that git remote
  3  PAAS_APP
  4  paas.toml here or above, up to the repository's root:  app = "blog"
  5  the one git remote that points at the current context

  Commands that change something say what they found, before they begin.
`,
	"paas.toml": `# paas.toml: how an app is built and run; all of it is optional

  app = "blog"                    # which app this folder is
  deploy_branch = "main"          # pushes to other branches are stored only

  [build]
  method = "dockerfile"           # or auto, image, go, node, python, static
  dockerfile = "Dockerfile"
  target = "final"
  args = { KEY = "value" }
  # static_dir = "public"         # a folder of files, served as they are
  # spa = true                    # a site's index.html answers for unknown paths
  # builder = "heroku/builder:24" # Cloud Native Buildpacks
  # image = "name:tag"            # nothing is built
  # folder = "apps/blog"          # the app lies there, with a paas.toml of its own for the rest

  [deploy]
  release = "bin/migrate"         # runs once before a release serves
  surge = 1                       # replicas started at once
  min_healthy = "3s"              # a replica counts after passing its check so long
  deadline = "5m"                 # after that everything goes back
  drain = "30s"                   # for requests that are under way
  canary = "10%"                  # the new release gets that part of the requests first,
  canary_time = "5m"              # for so long, and replaces the old one if it does as well

  [env]                           # defaults for config variables
  LOG_LEVEL = "info"

  [processes]                     # goes before the Procfile
  worker = "bin/work"

  [process.web]
  command = "bin/serve"
  port = 8080
  memory = "512M"
  cpu = 0.5
  stop_grace = "10s"
  entrypoint = "keep"             # or replace: what becomes of the image's own
  protocol = "http1"              # or h2c: every request comes over HTTP/2 without TLS
  metrics = "/metrics"            # or ":9100/metrics": the app's own, for paas metrics
  check = { path = "/healthz" }   # kind, boot, interval, timeout, failures
  constraints = ["disk=ssd", "zone!=c"]  # which nodes may run it: labels, zone, name, arch
  autoscale = { min = 2, max = 9, cpu = 70 }  # also memory, host_cpu, rps, in_flight, p95, down_window, idle, schedule, query
  traffic = { rate = "20/s" }     # also allow, deny, sticky: see paas traffic
`,
	"volumes": `volumes: data that outlives replicas

  paas volumes create data              a directory on one node
  paas volumes attach data /data        web finds it there; --process TYPE for others
  paas volumes detach data              the data stays
  paas volumes destroy data             deletes the data
  paas volumes orphans                  volumes that nodes have and no app does

  A volume has one user at a time: its process type has one replica at most, always on
  the volume's node, and a release, a config change or a restart stops it before it
  starts the next one (a release that fails is reverted in the same way). Attaching and
  detaching replace the replica without a gap.

  While its node is down the replica waits: its data is nowhere else. Keep what must
  survive a host in a database that copies itself, and back volumes up from within:
  paas exec web.1 -- tar -C /data -cz . > data.tar.gz

  A volume that had data never starts empty: its replica waits until the disk is back,
  or until you run paas volumes accept-loss NAME.

  An empty volume begins with what the image has at its path. Release commands and
  paas run get no volumes; paas exec does.

  No release, no end of the app, no paas down --purge and no removal of a node touches
  the data. To save it every day: paas volumes backup NAME --schedule on
`,
	"databases": `databases: PostgreSQL, MySQL, Redis and others

  A service is postgres, valkey (for Redis) or mariadb (for MySQL). A link sets the app's
  DATABASE_URL or REDIS_URL:

    paas databases create postgres db
    paas link blog db

  Backups are made by themselves, and a standby takes over when a host is lost:

    paas databases restore db before --to 2h
    paas databases standby db on --sync

  Apps find a database on another machine or at a provider in a config variable:

    paas config set DATABASE_URL=postgres://USER:PASSWORD@db.example.com:5432/NAME

  From apps and build steps the host itself is host.docker.internal. For a database there, add
  --offer 5432 to paas up or paas server, so that apps reach that port, and let the database listen
  on Docker's bridge as well (172.17.0.1):

    paas config set DATABASE_URL=postgres://USER:PASSWORD@host.docker.internal:5432/NAME

  SQLite needs no server, only a volume: paas help volumes
`,
	"cron": `cron: commands at fixed times

  There is no timetable in paas. The cron of any machine that is logged in can start a command in a
  new container, with the app's code and config. It gets the command's output and exit code:

    0 3 * * *  /usr/local/bin/paas run -a blog -- python cleanup.py

  Write the whole path of paas, because cron searches few folders. A machine without a login sets
  PAAS_SERVER, PAAS_TOKEN and PAAS_CA_FILE (paas help environment).

  An app can also keep the time itself, in a process type that has one replica:

    clock: node clock.js
`,
	"procfile": `# Procfile: the commands that an app's processes are started with

  # This one is routed:
  web: bin/serve --port $PORT
  # This one runs once before a release serves:
  release: bin/migrate
  # All others run, and are not routed:
  worker: bin/work

  # A type is lower-case letters, digits and dashes; an app has up to 50.
  # Start more of one with: paas scale worker=2
`,
	"app.json": `app.json: Heroku's, as far as it says how to run an app

  {
    "env": {
      "LOG_LEVEL": "info",
      "SECRET": {"generator": "secret"},
      "API_KEY": {"required": true, "description": "ask operations"}
    },
    "formation": {"web": {"quantity": 2}},
    "healthchecks": {"web": [{"type": "startup", "path": "/healthz"}]}
  }
`,
}
