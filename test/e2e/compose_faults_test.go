//go:build e2e && faults

package e2e

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// composeShop has a web app, a worker, Postgres, Valkey, a migration and a config file. The worker writes to both
// databases, calls the web app by its service name, and shares Valkey's volume.
const composeShop = `
name: shop
services:
  web:
    build: .
    ports: ["8080"]
    configs: [{source: page, target: /www/index.html}]
    healthcheck: {test: [CMD, wget, -q, -O-, "http://localhost:8080/"]}
    deploy: {replicas: 3}
    depends_on: {migrate: {condition: service_completed_successfully}}
  worker:
    image: postgres:17-trixie
    init: true
    entrypoint: [bash, -c]
    command:
      - |
        while sleep 1; do
          exec 3<>/dev/tcp/cache/6379 && printf 'AUTH ${SERVICE_PASSWORD_CACHE}\r\nINCR n\r\nQUIT\r\n' >&3 && n=$$(grep -a ^: <&3 | tr -dc 0-9)
          exec 4<>/dev/tcp/web/8080 && printf 'GET / HTTP/1.0\r\n\r\n' >&4 && page=$$(tail -n1 <&4)
          [ -d /cache/appendonlydir ] && psql "$$DATABASE_URL" -Atc "insert into seen values ($$n, '$$page') returning 'saw ' || page"
        done
    volumes: [cache:/cache]
    depends_on: {db: {condition: service_healthy}, cache: {condition: service_healthy}, web: {condition: service_healthy}}
  migrate:
    image: postgres:17-trixie
    entrypoint: [sh, -c, 'psql "$$DATABASE_URL" -c "create table seen (n int, page text)" || [ -n "$$AGAIN" ]']
    depends_on: [db]
  db:
    image: postgres:17
    x-paas: {managed: {plan: tiny}}
  cache:
    image: valkey/valkey:8
    entrypoint: [valkey-server, --dir, /data, --appendonly, "yes", --requirepass, "${SERVICE_PASSWORD_CACHE}"]
    healthcheck: {test: "valkey-cli -a ${SERVICE_PASSWORD_CACHE} ping | grep PONG"}
    volumes: [cache:/data]
configs:
  page: {content: "shop one"}
`

// TestFaultComposeProject applies a project on three hosts, killing paas apply until one run finishes. Then it changes
// and rolls back the web app under load.
func TestFaultComposeProject(t *testing.T) {
	rng, f := drillSeed(t), newFleet(t, plan{kind: "compose", servers: 3})
	for _, image := range []string{"busybox:latest", "postgres:17-trixie", "valkey/valkey:8"} {
		f.loadImage(image)
	}
	dir := t.TempDir()
	f.write(dir, "compose.yaml", composeShop)
	f.write(dir, "Dockerfile", "FROM busybox:latest\nCMD [\"sh\", \"-c\", \"trap exit TERM; httpd -f -p 8080 -h /www & wait\"]\n")
	plan := f.must(dir, "plan")
	t.Log(plan)
	contains(t, "the plan", plan, "5 to create", "Survives the loss of any node or zone, except cache, db, worker (volume).")

	kills := f.applyWithKills(dir, func(round int) time.Duration { return time.Duration(rng.IntN(1500<<(round/3))) * time.Millisecond })
	f.must(dir, "plan", "--exit-code")
	for _, app := range []string{"shop-web", "shop-worker", "shop-migrate", "shop-cache"} {
		var releases []struct{ Version int }
		f.into(&releases, dir, "releases", "-a", app)
		if len(releases) != 1 {
			t.Errorf("%s has %d releases", app, len(releases))
		}
	}
	t.Logf("paas apply was killed %d times", kills)
	workerSaw := func(page string) {
		f.await("the worker", time.Minute, func() string { return lacks(f.must(dir, "logs", "-n", "3", "-a", "shop-worker"), "saw "+page) })
	}
	workerSaw("shop one")
	if command := f.must(dir, "ps", "--json", "-a", "shop-cache"); !strings.Contains(command, "${paas.SERVICE_PASSWORD_CACHE}") {
		t.Errorf("the stored command has no placeholder:\n%s", command)
	}

	var loads []*load
	for _, m := range f.members {
		loads = append(loads, f.through(m).load("https://shop-web.localhost/", "shop ", 20))
	}
	f.write(dir, "compose.yaml", strings.Replace(composeShop, "shop one", "shop two", 1))
	contains(t, "the change", f.must(dir, "apply", "--yes"), "rolling restart", "/www/index.html", "1 to update")
	workerSaw("shop two")
	f.must(dir, "rollback", "--yes", "-a", "shop-web")
	workerSaw("shop one")
	requests := 0
	for _, l := range loads {
		requests += l.stop(t)
	}
	t.Logf("%d requests during the change and the rollback", requests)
	if _, _, code := f.paas(dir, "plan", "--exit-code"); code != 10 {
		t.Errorf("plan after the rollback: exit %d", code)
	}
	f.checkExport()
}

// applyWithKills runs paas apply until it succeeds, and kills each run after a while. It returns the number of kills.
func (f *fleet) applyWithKills(dir string, patience func(round int) time.Duration) int {
	for round := range 30 {
		var out strings.Builder
		cmd := f.command(f.t.Context(), f.bin, "apply", "--yes")
		cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, f.env(), &out, &out
		if err := cmd.Start(); err != nil {
			f.t.Fatal(err)
		}
		timer := time.AfterFunc(patience(round), func() { _ = cmd.Process.Kill() })
		err := cmd.Wait()
		f.t.Logf("run %d: %v\n%s", round, err, tail(out.String(), 6))
		timer.Stop()
		if err == nil {
			return round
		} else if cmd.ProcessState.Exited() {
			f.t.Fatalf("paas apply failed:\n%s", &out)
		}
	}
	f.t.Fatal("paas apply never finished")
	return 0
}

// checkExport requires an export that plans no change, and that Docker Compose accepts.
func (f *fleet) checkExport() {
	dir := f.t.TempDir()
	file := f.must(dir, "export")
	f.write(dir, "compose.yaml", file)
	f.must(dir, "plan", "--exit-code")
	compose, err := exec.Command("../../scripts/host", "compose").Output()
	if err != nil {
		fixture.Missing(f.t, "the rest of this drill needs micromamba, to install Docker Compose: %v", err)
	}
	if _, errs, code := f.run(dir, "", strings.TrimSpace(string(compose)), "config", "--quiet"); code != 0 {
		f.t.Errorf("Docker Compose refuses the export: %s\n%s", errs, file)
	}
}
