# What fill adds for format 2. It calls these functions with a server running and $paas logged in.

mock=http://127.0.0.1:27080

# before_backup makes records that end up in the snapshot.
before_backup() {
  # An identity provider's discovery document, and a receiver for drains and alerts.
  python3 - $mock 2>/dev/null <<'P' &
import http.server, json, sys
url = sys.argv[1]
class Mock(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps({"issuer": url, "authorization_endpoint": url + "/auth", "token_endpoint": url + "/token",
                                     "jwks_uri": url + "/keys", "keys": []}).encode())
    do_POST = do_GET
http.server.HTTPServer(("127.0.0.1", int(url.rsplit(":", 1)[1])), Mock).serve_forever()
P
  eventually curl -fs --noproxy '*' $mock
  $paas users invite maria@example.com --role operator --full-name 'Maria Silva'
  $paas access add sam --role developer -a blog
  $paas apps create old --no-remote
  $paas users provider set $mock --client-id paas --client-secret provider-secret --group ops=operator --group team=developer@blog \
    --group former=developer@old --default viewer --domain example.com
  $paas alerts silence error-rate app=old --for 90d --reason 'it is known'
  $paas apps destroy old --confirm old # this version keeps its group and its silence
  $paas drains add $mock/lines -a blog --header 'X-Team: blog'
  $paas drains add loki+$mock --all --source audit
  $paas alerts targets add ops --webhook $mock/alerts
  $paas alerts add released --query 'paas_app_release{app="blog"} > 0' --summary '{{app}} has a release'
  $paas alerts off node-down
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=shop.example.test \
    -addext subjectAltName=DNS:shop.example.test -keyout $root/key.pem -out $root/cert.pem
  $paas certs add $root/cert.pem $root/key.pem
}

# after_restore makes records that end up in the log, and everything that has data on this host.
after_restore() {
  cd $root; mkdir store site
  printf 'FROM busybox\nCMD httpd -f -p $PORT -h /data\n' >store/Dockerfile
  printf '[process.web]\nmemory = "32M"\nstop_grace = "1s"\n[process.web.traffic]\nsticky = true\ncache = false\n' >store/paas.toml
  $paas apps create store --no-remote
  $paas volumes create files -a store
  $paas volumes attach files /data -a store
  $paas deploy store -a store
  $paas apps rename store shop
  $paas domains add shop.example.test -a shop
  $paas domains add www.shop.example.test --redirect shop.example.test -a shop
  $paas traffic set --basic-auth staging:a-password --allow 192.0.2.0/24 --rate 20/s -a shop
  $paas services create valkey kv --plan tiny
  $paas link shop kv
  $paas services rotate kv
  $paas services console kv -- set key a-value-in-valkey
  $paas services backup kv
  $paas services backup kv --verify
  $paas exec web.1 -a shop -- sh -c 'echo a-line-on-the-volume >/data/file'
  $paas volumes backup files -a shop
  $paas volumes backup files -a shop --schedule on
  $paas maintenance on -a idle

  echo '<h1>site</h1>' >site/index.html
  $paas apps create site --no-remote
  $paas deploy site -a site
  $paas autoscale set web --min 1 --max 2 --rps 50 --schedule '0 8 * * mon-fri=1' -a site
  curl -fsk --noproxy '*' --resolve site.apps.example.test:28443:$ip https://site.apps.example.test:28443/
  eventually sh -c "ls $root/data/agent/router/cache/site.*/*"
  eventually sh -c "$paas cluster export | grep -q '\"told\"'"
  $paas backup create $root/final.backup --passphrase-file $root/passphrase
}

eventually() { for _ in $(seq 120); do "$@" >/dev/null 2>&1 && return; sleep 1; done; exit 1; }
