//go:build e2e && faults

package e2e

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestFaultMariaDB keeps a row through a crash, the end of its service, a dump and a restore.
func TestFaultMariaDB(t *testing.T) {
	h := newServiceHost(t)
	hasRow := func(service string) string {
		out, errs, _ := h.paas(h.home, "services", "console", service, "--", "--default-character-set=utf8mb4", "-Ne",
			"select name from people")
		if out != "Zoë\n" {
			return "got " + out + errs
		}
		return ""
	}
	h.must(h.home, "services", "create", "mariadb", "legacy", "--plan", "tiny")
	h.must(h.home, "services", "console", "legacy", "--", "-e",
		"create table people (name text); insert into people values ('Zoë')")
	h.kill("legacy")
	h.await("the row after a crash", time.Minute, func() string { return hasRow("legacy") })
	h.must(h.home, "services", "destroy", "legacy", "--confirm", "legacy")
	h.fails("--reuse", "services", "create", "mariadb", "legacy")
	h.must(h.home, "services", "create", "mariadb", "legacy", "--reuse")
	h.must(h.home, "services", "export", "legacy", "legacy.sql")
	h.fails("is not empty", "services", "import", "legacy", "legacy.sql")
	h.must(h.home, "services", "create", "mariadb", "copy", "--plan", "tiny")
	h.shell(h.home, "echo 'CREATE DEFINER=`root`@`localhost` VIEW everybody AS select * from people;' >>legacy.sql")
	h.must(h.home, "services", "import", "copy", "legacy.sql")
	h.must(h.home, "services", "console", "copy", "--", "-e", "alter table people engine MyISAM")
	h.must(h.home, "services", "backup", "copy")
	h.must(h.home, "services", "console", "copy", "--", "-e", "create table later as select 7 as n")
	moment := nextSecond()
	h.must(h.home, "services", "console", "copy", "--", "-e", "delete from people")
	h.must(h.home, "services", "restore", "copy", "before", "--to", moment)
	if wrong := hasRow("before"); wrong != "" {
		t.Error(wrong)
	}
	contains(t, "the row of the binary log",
		h.must(h.home, "services", "console", "before", "--", "-Ne", "select n from later, everybody"), "7")
	contains(t, "the rehearsal", h.told("services", "backup", "copy", "--verify"), "1 rows in 2 tables")
	old := h.password("copy")
	h.must(h.home, "services", "rotate", "copy")
	h.fails("Access denied", "services", "console", "copy", "--", "-h127.0.0.1", "-p"+old, "-e", "do 1")
	h.must(h.home, "services", "console", "copy", "--", "-h127.0.0.1", "-p"+h.password("copy"), "-e", "do 1")
	h.must(h.home, "services", "queries", "copy")
	h.measured(`paas_service_connections_limit{app="copy"} == 25`, "copy")
	h.prints("connections", "metrics", "-a", "copy", "--since", "5m")
}

// TestFaultDatabaseAlerts loses a standby, fills a Valkey and uses up its connections. The rules wait for two minutes.
func TestFaultDatabaseAlerts(t *testing.T) {
	f := newFleet(t, plan{kind: "alerts", servers: 1, agents: 1})
	f.loadImage("valkey/valkey:8")
	f.must(f.home, "services", "create", "valkey", "kv", "--standby", "--node", "h1", "--plan", "tiny")
	f.members[1].powerOff()
	f.must(f.home, "services", "console", "kv", "--", "config", "set", "maxmemory", "100kb", "maxclients", "40")
	f.bed.must(t, "exec", "1", "sh", "-c",
		`docker exec -d $(docker ps -q --filter label=paas.app=kv) bash -c 'for _ in {1..35}; do exec {held}<>/dev/tcp/127.0.0.1/6379; done; sleep 600'`)
	<-time.After(2 * time.Minute)
	for _, want := range []string{"the standby of kv is missing or lagging", "% of its connections", "% full"} {
		f.prints(want, "alerts")
	}
	t.Log(f.told("alerts"))
	f.measured("paas_volume_backup_overdue_seconds", "kv")
}

// TestFaultPgbench runs pgbench through a link and directly, in turns, and prints the share of the
// direct rate that the link keeps. No transaction may fail.
func TestFaultPgbench(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "services", "create", "postgres", "db")
	h.must(h.home, "services", "backup", "db", "--schedule", "off") // or the log of one run is saved during the next
	h.must(h.home, "apps", "create", "client")
	h.must(h.home, "link", "client", "db")
	dir := t.TempDir()
	h.write(dir, "paas.toml", "[build]\nimage = \"postgres:17-trixie\"\n")
	h.write(dir, "Procfile", "worker: sleep infinity\n")
	h.must(dir, "deploy", ".", "-a", "client")
	h.must(dir, "scale", "worker=1", "-a", "client") // in a new container, pgbench may connect before the kernel's shortcut is set
	var ps struct{ Allocations []replicaLine }
	h.into(&ps, dir, "ps", "-a", "db")
	url := strings.TrimSpace(h.must(dir, "services", "info", "db", "--url"))
	linked := []string{h.bin, "exec", "-a", "client", "worker", "--", "pgbench", url}
	direct := []string{"docker", "run", "--rm", "--network", "host", "postgres:17-trixie", "pgbench",
		strings.Replace(url, "db.internal:5432", ps.Allocations[0].Observed.Address, 1)}
	h.must(dir, append(linked[1:], "-iq", "-s10")...)
	rate := func(command []string, script string) float64 {
		out, errs, code := h.run(dir, "", command[0], append(command[1:], "-n", "-c8", "-T2", "-b", script)...)
		m := regexp.MustCompile(`tps = ([0-9.]+)`).FindStringSubmatch(out)
		if code != 0 || m == nil || !strings.Contains(out, "failed transactions: 0 ") {
			t.Fatalf("pgbench: exit %d\n%s%s", code, out, errs)
		}
		tps, _ := strconv.ParseFloat(m[1], 64)
		return tps
	}
	for _, script := range []string{"tpcb-like", "select-only"} {
		var shares []float64
		for range 21 {
			shares = append(shares, 100*rate(linked, script)/rate(direct, script))
		}
		slices.Sort(shares)
		t.Logf("%s: the link keeps %.0f %% of the direct rate; all rounds: %.0f", script, shares[len(shares)/2], shares)
	}
}

// TestFaultLinkedHostIsCutOff asks over an open connection whose other host is silent.
func TestFaultLinkedHostIsCutOff(t *testing.T) {
	f := newFleet(t, plan{kind: "links", servers: 1, agents: 1})
	dir, h := f.repo("probe"), f.through(f.members[0])
	for i, app := range []string{"front", "back"} {
		f.must(f.home, "apps", "create", app)
		f.deployOn(f.members[i], dir, app, "")
	}
	f.must(dir, "link", "front", "back")
	const url = "https://front.localhost/held?to=back.internal:80"
	h.serves(url, "answered by back")
	f.bed.must(t, "exec", f.members[1].index, "ip", "route", "add", "blackhole", f.members[0].addr)
	began := time.Now()
	f.await("the connection is reset", time.Minute, func() string { return ask(h.client, url, "reset by peer") })
	t.Logf("reset after %v", time.Since(began).Round(time.Second))
}
