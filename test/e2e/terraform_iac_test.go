//go:build e2e && iac

package e2e

import (
	"fmt"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
)

// httpdDockerfile describes an image whose page has a text and the variables GREETING and KEY.
func httpdDockerfile(text string) string {
	return "FROM busybox:latest\nEXPOSE 8080\n" +
		`CMD ["sh", "-c", "echo ` + text + ` $GREETING $KEY >/tmp/index.html; exec httpd -f -p ${PORT:-8080} -h /tmp"]` + "\n"
}

// workspace is a directory of OpenTofu with the provider of a host's cluster.
type workspace struct {
	*host
	dir, token string
	// program is OpenTofu, and mirror the only place where it finds providers.
	program, mirror string
}

// newWorkspace uses the provider at PAAS_PROVIDER: a binary, or the archive of a release.
func newWorkspace(t *testing.T, h *host) *workspace {
	w := &workspace{host: h, dir: t.TempDir(), program: os.Getenv("PAAS_TOFU"), mirror: t.TempDir()}
	provider := os.Getenv("PAAS_PROVIDER")
	if w.program == "" || provider == "" {
		t.Fatal("PAAS_TOFU and PAAS_PROVIDER name no programs; run: make terraform")
	}
	install := `install -D "$1" paas.local/paas/paas/1.0.0/linux_$(go env GOARCH)/terraform-provider-paas`
	if strings.HasSuffix(provider, ".zip") {
		install = `busybox unzip "$1"`
	}
	if out, errs, code := h.run(w.mirror, "", "sh", "-c", install, "sh", provider); code != 0 {
		t.Fatal(out, errs)
	}
	w.token = strings.TrimSpace(h.must(h.home, "token", "create", "tofu", "--scope", "admin"))
	h.write(w.dir, "tofurc", fmt.Sprintf("provider_installation {\n filesystem_mirror { path = %q }\n}\n", w.mirror))
	h.write(w.dir, "provider.tf", "terraform {\n required_providers {\n paas = { source = \"paas.local/paas/paas\" }\n}\n}\n")
	w.tofu(0, "init")
	return w
}

// tofu runs a command, demands an exit code, and returns the output with single spaces.
func (w *workspace) tofu(want int, command string, args ...string) string {
	w.t.Helper()
	ca, _ := filepath.Glob(filepath.Join(w.home, "ca", "*.pem"))
	if len(ca) != 1 {
		w.t.Fatalf("CA files: %v", ca)
	}
	out, errs, code := w.run(w.dir, "", "env", append([]string{"CHECKPOINT_DISABLE=1", "TF_INPUT=0",
		"TF_CLI_CONFIG_FILE=" + filepath.Join(w.dir, "tofurc"), "PAAS_SERVER=https://" + w.listen, "PAAS_CA_FILE=" + ca[0],
		"PAAS_TOKEN=" + w.token, w.program, command, "-no-color"}, args...)...)
	if code != want {
		w.t.Fatalf("tofu %s %v: exit %d, want %d\n%s%s", command, args, code, want, tail(out, 40), errs)
	}
	return strings.Join(strings.Fields(out+errs), " ")
}

// apply applies a configuration, and demands an empty plan afterwards.
func (w *workspace) apply(config string) string {
	w.t.Helper()
	w.write(w.dir, "main.tf", config)
	out := w.tofu(0, "apply", "-auto-approve")
	w.tofu(0, "plan", "-detailed-exitcode")
	return out
}

func (w *workspace) app(name string) (app api.AppInfo) {
	w.t.Helper()
	w.into(&app, w.home, "apps", "info", "-a", name)
	return app
}

// image builds an image of httpdDockerfile, and returns its name.
func (w *workspace) image(dockerfile string) string {
	w.t.Helper()
	name := "paas-test/tofu:" + identity.NewID()
	if out, errs, code := w.run(w.dir, dockerfile, "env", "DOCKER_BUILDKIT=0", "docker", "build", "-q", "-t", name, "-"); code != 0 {
		w.t.Fatal(out, errs)
	}
	w.t.Cleanup(func() { _ = exec.Command("docker", "rmi", name).Run() })
	return name
}

const shopConfig = `
resource "paas_service" "db" {
  name = "db"
  kind = "valkey"
  plan = "tiny"
}
resource "paas_app" "shop" {
  name            = "shop"
  image           = "IMAGE"
  config          = { GREETING = "hello", UNUSED = "1" }
  secrets         = { KEY = "first-secret" }
  secrets_version = 1
  links           = [paas_service.db.name]
  memory_mb       = { web = 64 }
  scale           = { web = 2 }
}
resource "paas_app" "idle" {
  name      = "idle"
  autoscale = { web = { min = 1, max = 3, cpu = 60 } }
}
resource "paas_link" "idle" {
  app = paas_app.idle.name
  to  = paas_service.db.name
}
resource "paas_domain" "shop" {
  app  = paas_app.shop.name
  host = "store.test"
}
resource "paas_domain" "www" {
  app      = paas_app.shop.name
  host     = "www.store.test"
  redirect = paas_domain.shop.host
}
resource "paas_domain" "docs" {
  app   = paas_app.shop.name
  host  = paas_domain.shop.host
  path  = "/docs/v1"
  strip = true
}
resource "paas_port" "dns" {
  app      = paas_app.shop.name
  port     = 25353
  protocol = "udp"
  allow    = ["192.0.2.7/32"]
}
resource "paas_traffic" "shop" {
  app             = paas_app.shop.name
  timeout         = "300s"
  max_connections = 500
  headers         = ["X-Frame-Options: DENY"]
}
resource "paas_traffic" "idle" {
  app     = paas_app.idle.name
  sign_in = true
  except  = ["/webhooks"]
}
resource "paas_user" "ada" {
  name = "ada@example.com"
  role = "viewer"
  apps = { (paas_app.shop.name) = "developer" }
}
resource "paas_token" "ci" {
  name  = "ci"
  scope = "read"
  ttl   = "24h"
}
output "token" {
  value     = paas_token.ci.token
  sensitive = true
}
output "token_id" { value = paas_token.ci.id }
`

// shop is a workspace with shopConfig, which its steps edit.
type shop struct {
	*workspace
	config string
}

func (s *shop) edit(oldNew ...string) string {
	s.t.Helper()
	s.config = strings.NewReplacer(oldNew...).Replace(s.config)
	return s.apply(s.config)
}

// newDatabaseHost returns a host whose volumes are removed after the test. A purge keeps them.
func newDatabaseHost(t *testing.T) *host {
	var id string
	t.Cleanup(func() {
		_ = exec.Command("sh", "-c", `docker volume ls -qf "label=paas.cluster=$1" | xargs -r docker volume rm`, "sh", id).Run()
	})
	h := newHost(t)
	id = h.cluster()
	return h
}

func TestTerraformManagesACluster(t *testing.T) {
	s := &shop{workspace: newWorkspace(t, newDatabaseHost(t)), config: shopConfig}
	first, second := s.image(httpdDockerfile("one")), s.image(httpdDockerfile("two"))
	out := s.edit("IMAGE", first)
	s.serves("https://store.test/", "one hello first-secret")
	if app := s.app("shop"); app.Latest != 1 || app.Healthy != 2 || app.Release.Config["REDIS_URL"].String() == "[empty]" {
		t.Errorf("want one release with the link, and 2 replicas: %+v", app)
	}
	state, err := os.ReadFile(filepath.Join(s.dir, "terraform.tfstate"))
	if err != nil || strings.Contains(out+string(state), "first-secret") {
		t.Errorf("the secret is in the output or the state: %v", err)
	}
	token := "PAAS_TOKEN=" + s.tofu(0, "output", "-raw", "token")
	if out, errs, code := s.run(s.home, "", "env", token, s.bin, "apps"); code != 0 {
		t.Errorf("the token does not work: %s%s", out, errs)
	}

	s.edit("first-secret", "second-secret") // not sent without a new version
	s.serves("https://store.test/", "one hello first-secret")
	s.edit(first, second, `"hello", UNUSED = "1"`, `"hi"`, "secrets_version = 1", "secrets_version = 2")
	s.serves("https://store.test/", "two hi second-secret")
	if app := s.app("shop"); app.Latest != 2 || len(app.Config) != 3 {
		t.Errorf("want one more release, without UNUSED: v%d with %v", app.Latest, app.Config)
	}
	s.drift(first)
	s.renames()
	s.imports()
	s.refusals(second)
	if events := s.must(s.home, "events", "--all", "--json"); strings.Contains(events, "config.revealed") {
		t.Error("the provider has read a value")
	}
	s.destroy()
}

func (s *shop) drift(image string) {
	s.must(s.home, "config", "set", "-a", "shop", "BY_HAND=1")
	s.tofu(0, "plan", "-detailed-exitcode")
	for _, change := range []string{
		"config set -a shop KEY=guessed", "config unset -a shop GREETING", "scale -a shop web=1",
		"deploy -a shop --image " + image, "unlink idle db", "domains remove -a shop www.store.test",
		"users remove ada@example.com", "token revoke " + s.tofu(0, "output", "-raw", "token_id"),
		"autoscale set -a idle web --min 1 --max 5", "apps rename -a idle other",
		"traffic unset -a shop timeout header", "traffic unset -a idle sign-in",
	} {
		s.must(s.home, strings.Fields(change)...)
		s.tofu(2, "plan", "-detailed-exitcode", "-out=repair")
		s.tofu(0, "apply", "repair")
		s.tofu(0, "plan", "-detailed-exitcode")
	}
	s.serves("https://store.test/", "two hi second-secret")
	if app := s.app("shop"); app.Healthy != 2 || len(app.Config) != 4 {
		s.t.Errorf("want 2 replicas, and BY_HAND kept: %+v", app)
	}
	s.must(s.home, "apps", "destroy", "-a", "idle", "--confirm", "idle")
	contains(s.t, "after a destroy outside", s.apply(s.config), "3 added, 0 changed, 0 destroyed")
}

func (s *shop) renames() {
	before := s.app("shop")
	contains(s.t, "renames", s.edit(`= "shop"`, `= "market"`, `= "db"`, `= "cache"`), "0 added", "0 destroyed")
	if after := s.app("market"); !after.CreatedAt.Equal(before.CreatedAt) || after.Latest != before.Latest {
		s.t.Errorf("the rename replaced or released the app: %+v", after)
	}
	s.serves("https://store.test/", "two hi")
	s.edit(`"tiny"`, `"small"`, "to  = paas_service.db.name", "to  = paas_service.db.name\n variable = \"CACHE_URL\"")
	if links := s.app("idle").Links; len(links) != 1 || links[0].Variable != "CACHE_URL" {
		s.t.Errorf("links: %+v", links)
	}
}

func (s *shop) imports() {
	before := s.app("market").Latest
	ids := [][2]string{{"paas_service.db", "cache"}, {"paas_app.idle", "idle"}, {"paas_link.idle", "idle/cache"}, {"paas_port.dns", "market/25353/udp"},
		{"paas_domain.docs", "market/store.test/docs/v1"},
		{"paas_domain.www", "market/www.store.test"}, {"paas_user.ada", "ada@example.com"}, {"paas_app.shop", "market"}}
	for _, id := range ids {
		if out, errs, code := s.run(s.dir, "", "env", "TF_CLI_CONFIG_FILE=tofurc", s.program, "state", "rm", id[0]); code != 0 {
			s.t.Fatal(out, errs)
		}
		s.tofu(0, "import", id[0], id[1])
	}
	contains(s.t, "adopting the variables", s.apply(s.config), "0 added, 1 changed, 0 destroyed")
	if after := s.app("market").Latest; after != before {
		s.t.Errorf("the import made release v%d", after)
	}
}

func (s *shop) refusals(image string) {
	for _, c := range []struct{ old, new, want string }{
		{`"valkey"`, `"postgres"`, "the kind of cache cannot be changed"},
		{`"valkey"`, "\"valkey\"\n version = \"9\"", "paas databases upgrade cache"},
		{`"small"`, `"gigantic"`, "unknown plan"},
		{`= "market"`, `= "Market!"`, "Market!"},
		{"KEY =", "GREETING =", "GREETING is in both config and secrets"},
		{"max = 3", "max = 0", "Error:"},
		{"web = 2", "web = -1", "web cannot have -1 replicas"},
		{`"developer"`, `"viewer"`, "has no effect"},
		{`"24h"`, `"soon"`, "invalid ttl"},
	} {
		s.write(s.dir, "main.tf", strings.Replace(s.config, c.old, c.new, 1))
		contains(s.t, c.new, s.tofu(1, "plan"), c.want)
	}
	broken := s.image("FROM busybox:latest\nCMD [\"sh\", \"-c\", \"echo no such table; exit 3\"]\n")
	s.write(s.dir, "main.tf", strings.NewReplacer(image, broken, `"hi"`, `"bye"`).Replace(s.config))
	contains(s.t, "a failed release", s.tofu(1, "apply", "-auto-approve"), "no such table")
	s.serves("https://store.test/", "two hi")
	s.write(s.dir, "main.tf", s.config)
	s.tofu(0, "plan", "-detailed-exitcode")

	s.write(s.dir, "more.tf", "resource \"paas_app\" \"taken\" { name = \"cache\" }\n")
	contains(s.t, "a taken name", s.tofu(1, "apply", "-auto-approve"), "cache")
	contains(s.t, "importing a database", s.tofu(1, "import", "paas_app.taken", "cache"), "use the resource paas_service")
	s.write(s.dir, "more.tf", "")
	s.tofu(0, "plan", "-detailed-exitcode")
}

func (s *shop) destroy() {
	s.must(s.home, "databases", "console", "cache", "--", "set", "answer", "42")
	contains(s.t, "destroy", s.tofu(0, "destroy", "-auto-approve"), "12 destroyed", "of cache was kept")
	for _, list := range [][]string{{"apps"}, {"users"}} {
		if out := s.must(s.home, append(list, "--json")...); strings.TrimSpace(out) != "[]" {
			s.t.Errorf("paas %s after the destroy: %s", list, out)
		}
	}
	const database = "resource \"paas_service\" \"db\" {\n name = \"cache\"\n kind = \"valkey\"\n reuse_data = %t\n}\n"
	s.write(s.dir, "main.tf", fmt.Sprintf(database, false))
	s.tofu(1, "apply", "-auto-approve")
	s.apply(fmt.Sprintf(database, true))
	contains(s.t, "the kept data", s.must(s.home, "databases", "console", "cache", "--", "get", "answer"), "42")
}

func TestTerraformDeploysAGitSource(t *testing.T) {
	w, repo := newWorkspace(t, newHost(t)), filepath.Join(t.TempDir(), "team", "site.git")
	w.git(w.dir, "init", "-q", "-b", "main", repo)
	w.write(repo, "Dockerfile", httpdDockerfile("from git"))
	w.commit(repo, "first")
	git, err := exec.LookPath("git")
	if err != nil {
		t.Fatal(err)
	}
	forge := httptest.NewServer(&cgi.Handler{Path: git, Args: []string{"http-backend"},
		Env: []string{"GIT_HTTP_EXPORT_ALL=1", "GIT_PROJECT_ROOT=" + filepath.Join(repo, "..", "..")}})
	defer forge.Close()
	config := fmt.Sprintf("resource \"paas_app\" \"site\" {\n name = \"site\"\n config = { GREETING = \"hi\" }\n"+
		" source = { url = %q, branch = \"main\" }\n}\n", forge.URL+"/team/site.git/")
	w.apply(config)
	w.serves("https://site.localhost/", "from git hi")
	w.must(w.home, "source", "remove", "-a", "site")
	w.tofu(2, "plan", "-detailed-exitcode")
	w.apply(config)

	w.git(repo, "checkout", "-q", "-b", "broken")
	w.write(repo, "Dockerfile", "FROM busybox:latest\nRUN false\n")
	w.commit(repo, "second")
	w.write(w.dir, "main.tf", strings.Replace(config, `"main"`, `"broken"`, 1))
	contains(t, "a failed build", w.tofu(1, "apply", "-auto-approve"), "was not deployed")
	w.apply("resource \"paas_app\" \"site\" { name = \"site\" }\n")
	if app := w.app("site"); app.Source != nil || len(app.Config) != 0 {
		t.Errorf("the source or a variable is left: %+v", app)
	}
}

func TestTerraformAddsANodeAndAStandby(t *testing.T) {
	f := newFleet(t, plan{kind: "tofu", servers: 1})
	f.listen = f.members[0].addr + ":7443"
	w := newWorkspace(t, f.host)
	const joins = `resource "paas_join" "node" { role = "agent" }
resource "paas_join" "unused" { role = "server" }
output "token" {
  value     = paas_join.node.token
  sensitive = true
}
`
	w.write(w.dir, "main.tf", strings.Replace(joins, "agent", "router", 1))
	contains(t, "a wrong role", w.tofu(1, "plan"), "role must be server or agent")
	w.apply(joins)
	f.members = append(f.members, f.spare)
	f.spare.start("--join", w.tofu(0, "output", "-raw", "token"))
	f.allUp(time.Minute)
	w.tofu(0, "plan", "-detailed-exitcode")

	f.bed.must(t, "load", "postgres:17-trixie", "--to", "1,2")
	const database = joins + "resource \"paas_service\" \"db\" {\n name = \"db\"\n kind = \"postgres\"\n standby = %s\n}\n"
	for _, standby := range []string{`"async"`, `"sync"`, "null"} {
		w.apply(fmt.Sprintf(database, standby))
		if pair := w.app("db").Pair; (pair == nil) != (standby == "null") || pair != nil && pair.Sync != (standby == `"sync"`) {
			t.Errorf("standby = %s: %+v", standby, pair)
		}
	}
	w.tofu(0, "destroy", "-auto-approve")
	var left []cluster.Join
	w.into(&left, w.home, "join", "list")
	left = slices.DeleteFunc(left, func(j cluster.Join) bool { return j.CreatedBy != "tofu" })
	if len(left) != 1 || !left[0].Used() {
		t.Errorf("want only the used join token: %+v", left)
	}
}

func TestTerraformSendsASecretThatThePlanDoesNotKnow(t *testing.T) {
	w := newWorkspace(t, newHost(t))
	w.apply(`resource "paas_app" "site" { name = "site" }`)
	const config = `resource "terraform_data" "key" { input = %q }
resource "paas_app" "site" {
  name    = "site"
  secrets = { KEY = terraform_data.key.output }
}
`
	for _, key := range []string{"first", "second"} { // the second is not sent without a new version
		w.write(w.dir, "main.tf", fmt.Sprintf(config, key))
		w.tofu(0, "apply", "-auto-approve")
		if got := strings.TrimSpace(w.must(w.home, "config", "get", "KEY", "-a", "site")); got != "first" {
			t.Errorf("KEY = %q after the input %q", got, key)
		}
		w.tofu(0, "plan", "-detailed-exitcode")
	}
}

func TestTerraformShowsHowToImportAHalfCreatedDatabase(t *testing.T) {
	w := newWorkspace(t, newDatabaseHost(t))
	const config = "resource \"paas_service\" \"main\" {\n name = \"db\"\n kind = \"postgres\"\n reuse_data = %t\n standby = %s\n}\n"
	const hint = "tofu import paas_service.NAME db"
	w.write(w.dir, "main.tf", fmt.Sprintf(config, false, `"async"`))
	if out := w.tofu(1, "apply", "-auto-approve"); !strings.Contains(out, "no node has room") || strings.Contains(out, hint) {
		t.Errorf("want a refusal that leaves nothing to import: %s", out)
	}
	w.apply(fmt.Sprintf(config, false, "null"))
	w.tofu(0, "destroy", "-auto-approve")

	// With reused data, a node for the standby is chosen only when the primary runs.
	w.write(w.dir, "main.tf", fmt.Sprintf(config, true, `"async"`))
	contains(t, "a failed standby", w.tofu(1, "apply", "-auto-approve"), "no node has room", hint)
	contains(t, "the next apply", w.tofu(1, "apply", "-auto-approve"), "already exists", hint)
	w.tofu(0, "import", "paas_service.main", "db")
	contains(t, "after the import", w.apply(fmt.Sprintf(config, true, "null")), "0 added", "0 destroyed")
}
