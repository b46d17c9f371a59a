//go:build e2e && faults

package e2e

import (
	"bufio"
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paas/internal/testutil/fixture"
	"paas/project/importer/heroku/herokutest"
)

// migration is a cluster, and an old host that the console reaches over SSH.
type migration struct {
	*fleet
	old       *member
	sshConfig string
	scripts   string
}

func newMigration(t *testing.T, kind string) *migration {
	f := newFleet(t, plan{kind: kind, servers: 1})
	f.bed.must(t, "load", "busybox:latest", "postgres:17-trixie", "valkey/valkey:8")
	keys := t.TempDir()
	testdata, _ := filepath.Abs("testdata")
	m := &migration{f, f.spare, keys + "/config", testdata + "/import"}
	m.old.shell(`for key in host client; do ssh-keygen -q -t ed25519 -N '' -f "$1/$key"; done`, keys)
	f.write(keys, "config", fmt.Sprintf("IdentityFile %[1]s/client\nUserKnownHostsFile %[1]s/known\nStrictHostKeyChecking accept-new\n", keys))
	m.old.shell(managedHostSetup, keys, testdata+"/systemctl")
	m.old.shell(`"$1/platform" images`, m.scripts)
	return m
}

// write adds data through the old app, and returns its page.
func (m *migration) write(container string, n int) (page string) {
	m.old.shell(`for i in $(seq 60); do docker exec "$1" sh -c '/psql "$DATABASE_URL" -c "select 1"' && break; sleep 1; done`, container)
	_, page, _ = strings.Cut(m.old.shell(`docker exec "$1" /www/cgi-bin/shop write "$2"`, container, fmt.Sprint(n)), "\n\n")
	return strings.TrimSpace(page)
}

// snapshot describes all that an import must leave as it is.
func (m *migration) snapshot() string {
	return m.old.shell(`docker inspect -f '{{.Id}} {{.State.Status}} {{.State.StartedAt}} {{.RestartCount}}' $(docker ps -aq)
for id in $(docker ps -q); do docker diff "$id" | sort; done
{ docker images -aq; docker volume ls -q; docker network ls -q; } | sort`)
}

// quiet runs paas, and requires that it succeeds without printing a secret.
func (m *migration) quiet(args ...string) string {
	m.t.Helper()
	out, errs, code := m.paas(m.home, args...)
	m.t.Logf("paas %s\n%s%s", strings.Join(args, " "), errs, out)
	if code != 0 || strings.Contains(out+errs, "s3cr3t") {
		m.t.Fatalf("exit %d, or a secret", code)
	}
	return out
}

// interrupt kills paas after it has printed a text, when the old host has sent another megabyte.
func (m *migration) interrupt(text string, args ...string) {
	m.t.Helper()
	cmd := m.command(m.t.Context(), m.bin, args...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = m.home, m.env(), &syscall.SysProcAttr{Setpgid: true}
	messages, err := cmd.StderrPipe()
	if err != nil || cmd.Start() != nil {
		m.t.Fatal("paas did not start")
	}
	var said strings.Builder
	for lines := bufio.NewScanner(messages); lines.Scan() && !strings.Contains(lines.Text(), text); {
		said.WriteString(lines.Text() + "\n")
	}
	m.old.shell(`sent() { cat /sys/class/net/eth0/statistics/tx_bytes; }
enough=$(($(sent) + 1000000))
for i in $(seq 300); do [ "$(sent)" -lt $enough ] || break; sleep 0.01; done`)
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	_ = cmd.Wait()
	if cmd.ProcessState.Exited() {
		m.t.Fatalf("paas has ended before %q:\n%s", text, &said)
	}
}

func (m *migration) shows(app, want string) {
	m.t.Helper()
	defer m.logsIfFailed(app)
	m.through(m.members[0]).serves("https://"+app+".localhost/cgi-bin/shop", want)
}

// TestFaultImportFromEachPlatform moves an app with Postgres, Redis and a volume from the containers of each platform.
func TestFaultImportFromEachPlatform(t *testing.T) {
	m := newMigration(t, "import")
	for _, p := range []struct{ platform, container, project, app string }{
		{"coolify", "k4gwosc-101502", "coolify", "coolify-web"},
		{"dokploy", "dokploy-web.1.t4sk", "dokploy-web", "dokploy-web-web"},
		{"dokku", "dokku.web.1", "dokku", "dokku-web"},
		{"caprover", "srv-captain--caprover.1.t4sk", "caprover", "caprover-web"},
		{"kamal", "kamal-web-9fceb02", "kamal", "kamal-web"},
	} {
		m.old.shell(`"$1/platform" "$2"`, m.scripts, p.platform)
		page, before := m.write(p.container, 1000), m.snapshot()
		m.quiet("import", "docker", "root@"+m.old.addr, "--out", p.platform, "--only", p.project, "--ssh-config", m.sshConfig)
		out := m.quiet("import", "data", p.platform, "--yes", "--ssh-config", m.sshConfig)
		contains(t, "the result", out, "1000 rows in 1 table", "1 permanent key", "3 files", p.platform+".example.test: a", "worker to 1")
		m.shows(p.app, page)
		if after := m.snapshot(); after != before {
			t.Errorf("the old host was\n%s\nand is\n%s", before, after)
		}
		if p.platform == "coolify" { // it removes the containers of an app to stop it
			page = m.write(p.container, 1)
			m.old.shell("docker rm -f k4gwosc-101502 w0k8cg4-101502")
			m.quiet("import", "data", p.platform, "--yes", "--ssh-config", m.sshConfig)
			m.shows(p.app, page)
		}
		m.must(m.home, "projects", "destroy", p.project, "--confirm", p.project)
	}
}

// TestFaultImportFromComposeSurvivesInterruptions uses the real Docker Compose, and interrupts each kind of copy.
func TestFaultImportFromComposeSurvivesInterruptions(t *testing.T) {
	m := newMigration(t, "compose")
	compose := filepath.Join(t.TempDir(), "compose") // the old host has another home directory
	fixture.RunIn(t, ".", "sh", "-c", `cp "$(../../scripts/host compose)" "$0"`, compose)
	m.old.shell(`"$1/platform" compose "$2"`, m.scripts, compose)
	rehearsal, before := m.write("compose-web-1", 500_000), m.snapshot()
	m.quiet("import", "docker", "root@"+m.old.addr, "--out", "moved", "--ssh-config", m.sshConfig)
	data := []string{"import", "data", "moved/compose", "--yes", "--ssh-config", m.sshConfig}
	for _, step := range []string{"Copying its image", "Copying database shop", "Copying volume"} {
		m.interrupt(step, data...)
	}
	m.quiet(data...)
	m.shows("compose-web", rehearsal)
	if replicas := m.must(m.home, "ps", "-a", "compose-worker"); strings.Contains(replicas, "main.1") {
		t.Errorf("the worker runs:\n%s", replicas)
	}

	final := m.write("compose-web-1", 7)
	m.interrupt("Copying database shop", data...)
	if after := m.snapshot(); after != before {
		t.Errorf("the old host was\n%s\nand is\n%s", before, after)
	}
	m.old.shell("docker stop compose-web-1 && docker rm -f compose-worker-1") // docker cp reads the volume now
	contains(t, "the last copy", m.quiet(data...), "500007 rows", "6 files")
	m.shows("compose-web", final)

	// A dump that cannot be loaded leaves the previous copy.
	m.old.shell(`docker exec compose-db-1 psql -U shop -c "create role stranger" -c "create policy p on orders to stranger using (true)"`)
	m.fails("was not imported", data...)
	if rows := m.sql("compose-db", "select count(*) from orders"); !strings.Contains(rows, "500007") {
		t.Errorf("the database has %s rows", rows)
	}

	file := filepath.Join(m.home, "moved/compose/compose.yaml")
	fixture.WriteFile(t, file, strings.Replace(string(fixture.ReadFile(t, file)), "replicas: 0", "replicas: 1", 1))
	m.quiet("apply", "-f", file, "--yes")
	m.shows("compose-web", final)
	m.fails("The switch seems to be done", data...)

	// A token that cannot copy the data does not stop the services either.
	m.must(m.home, "mcp", "install", "--all")
	context := strings.TrimSpace(m.mustShell("paas context | grep -o '[^[:space:]]*\\.mcp\\.all'"))
	m.fails("cannot import data", append(data, "--confirm", "compose", "--context", context)...)
	m.shows("compose-web", final)
}

// TestFaultImportFromHeroku reads a fake of Heroku's API, whose add-ons are real servers on another host.
func TestFaultImportFromHeroku(t *testing.T) {
	m := newMigration(t, "heroku")
	postgres, redis := "postgres://shop:db-s3cr3t-1@"+m.old.addr+":5432/d1?sslmode=prefer", "redis://:kv-s3cr3t-1@"+m.old.addr+":6379"
	m.old.shell(`docker run -d -p 5432:5432 -e POSTGRES_USER=shop -e POSTGRES_PASSWORD=db-s3cr3t-1 -e POSTGRES_DB=d1 old/postgres:17
docker run -d -p 6379:6379 valkey/valkey:8 valkey-server --requirepass kv-s3cr3t-1 --rename-command SYNC "" --rename-command PSYNC ""
docker run -d --name dyno --network host -e "DATABASE_URL=$1" -e "REDIS_URL=$2" old/shop:latest`, postgres, redis)
	page := m.write("dyno", 1000)
	api := httptest.NewServer(herokutest.New(postgres, redis, 1, 100))
	defer api.Close()
	local := *m.host // the fake is on this machine's loopback
	local.on = []string{"env", "HEROKU_API_URL=" + api.URL, "HEROKU_API_KEY=" + herokutest.Token}
	local.must(m.home, "import", "heroku", "shop", "--out", "moved")
	m.shell(m.home, `sed -i 's/version: "18"/version: "17"/; s/version: "9"/version: "8"/' moved/shop/compose.yaml`) // the versions of the add-ons
	contains(t, "the result", m.quiet("import", "data", "moved/shop", "--yes"), "1000 rows", "1 permanent key", "git push paas main", "worker to 3")

	dir := t.TempDir()
	m.old.shell(`docker save old/shop:latest >"$1/shop.tar"`, dir)
	m.members[0].shell(`docker load -i "$1/shop.tar" && rm "$1/shop.tar"`, dir)
	fixture.AddFile(t, dir, "Dockerfile", "FROM old/shop:latest\nRUN mkdir /files\n")
	fixture.AddFile(t, dir, "Procfile", "web: httpd -p $PORT -h /www && exec worker\nworker: worker\nrelease: true\n")
	fixture.AddFile(t, dir, "paas.toml", string(fixture.ReadFile(t, m.home+"/moved/shop/paas.toml")))
	m.must(dir, "deploy", "-a", "shop")
	page, _, _ = strings.Cut(page, "\n1234") // a dyno's files do not move
	m.shows("shop", page)
	if replicas := m.must(m.home, "ps", "-a", "shop"); !strings.Contains(replicas, "web.2") || strings.Contains(replicas, "worker.1") {
		t.Errorf("the replicas are\n%s", replicas)
	}
	m.write("dyno", 1)
	contains(t, "the last copy", m.quiet("import", "data", "moved/shop", "--yes"), "1001 rows")
	m.shows("shop", "1001|")
}
