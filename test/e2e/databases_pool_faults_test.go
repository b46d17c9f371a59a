//go:build e2e && faults

package e2e

import (
	"strings"
	"testing"
	"time"
)

// manyClients runs 100 clients with prepared statements against each URL at the same time.
const manyClients = `echo "insert into hits default values;" >/tmp/q.sql
for url in $URLS; do pgbench -n -c100 -j2 -t20 -M prepared -f /tmp/q.sql "$url" 2>&1 | grep -E 'actually processed|error|FATAL' | head -1 & done; wait`

// holdIdleClient keeps a connection through the pool open that sends nothing.
func (h *host) holdIdleClient(service string) {
	h.t.Helper()
	h.must(h.home, "exec", "-a", "client", "worker", "--", "bash", "-c",
		`setsid -f bash -c '{ echo "select 1;"; sleep infinity; } | psql "$DATABASE_URL"' &>/dev/null </dev/null`)
	h.awaitTrue("an idle client", time.Minute, func() bool { return h.poolClients(service, "postgres") > 0 })
}

// poolClients counts the open connections to port 6432 of a database's container.
func (h *host) poolClients(service, process string) int {
	out := h.must(h.home, "exec", "-a", service, process, "--", "awk", `$2 ~ /:1920$/ && $4 == "01"`, "/proc/net/tcp")
	return strings.Count(out, "\n")
}

// TestFaultPostgresPool takes a pooled link through more clients than the limit, a rotation, a crash, a restore and a
// major upgrade.
func TestFaultPostgresPool(t *testing.T) {
	h := newServiceHost(t)
	defer h.logsIfFailed("db")
	h.must(h.home, "databases", "create", "postgres", "db", "--plan", "tiny")
	h.must(h.home, "databases", "backup", "db")
	h.newClient("postgres:17-trixie")
	h.must(h.home, "link", "client", "db", "--databases", "queue")
	load := func(urls string) string { return h.inClient(strings.Replace(manyClients, "$URLS", urls, 1)) }
	for _, database := range []string{"app", "app_queue"} {
		h.sqlIn("db", database, "create table hits (id serial primary key)")
	}
	contains(t, "100 direct clients", load("$DATABASE_URL"), "FATAL")
	contains(t, "the warning", h.told("scale", "worker=3", "-a", "client"), "accepts 22 connections", "paas help pgbouncer")

	h.fails("--extensions pgbouncer", "link", "client", "db", "--pool")
	h.must(h.home, "databases", "upgrade", "db", "--extensions", "pgbouncer")
	if said := h.told("link", "client", "db", "--pool"); !strings.Contains(said, "through the pool") || strings.Contains(said, "would open") {
		t.Errorf("the pooled link: %s", said)
	}
	h.must(h.home, "scale", "worker=1", "-a", "client")
	const served = "number of transactions actually processed: 2000/2000"
	h.equal("200 pooled clients", load("$DATABASE_URL $QUEUE_DATABASE_URL?sslmode=require"), served+"\n"+served)
	h.equal("a third database", h.inClient(`PGCONNECT_TIMEOUT=30 psql ${DATABASE_URL%/*}/postgres -Atc "select count(*) <= 11 from pg_stat_activity where usename = 'app'"`), "t")

	refused := func(what, url string) {
		t.Helper()
		contains(t, what, h.inClient(`psql "`+url+`" -c select 2>&1 || true`), "FATAL")
	}
	old := h.inClient("echo $DATABASE_URL")
	refused("a wrong password", "postgresql://app:wrong@db.internal:6432/app")
	refused("the superuser", strings.Replace(old, "//app:", "//postgres:", 1))
	refused("the pool's console", strings.Replace(old, "6432/app", "6432/pgbouncer", 1))
	h.must(h.home, "databases", "rotate", "db")
	refused("the old password", old)
	h.equal("after a rotation", h.inClient(`psql $DATABASE_URL -Atc "select current_user, count(*) from hits"`), "app|2000")

	query := []string{"run", "-a", "client", "--", "bash", "-c", `psql $DATABASE_URL -Atc "select count(*) || ' rows' from hits"`}
	h.must(h.home, "exec", "-a", "db", "postgres", "--", "bash", "-c", `kill -KILL $(grep -lx pgbouncer /proc/[0-9]*/comm | cut -d/ -f3)`)
	h.prints("2000 rows", query...)
	h.kill("db")
	h.prints("2000 rows", query...)

	h.must(h.home, "databases", "restore", "db", "copy")
	h.must(h.home, "link", "client", "copy", "--replace")
	contains(t, "the restored database", h.inClient("echo ${DATABASE_URL#*@}")+load("$DATABASE_URL"), "copy.internal:6432", served)

	h.must(h.home, "databases", "upgrade", "copy", "--version", "18")
	h.holdIdleClient("copy")
	h.must(h.home, "databases", "upgrade", "copy", "--switch")
	if n := h.poolClients("copy", "postgres"); n > 0 {
		t.Errorf("%d clients stay with the old database", n)
	}
	h.equal("after the upgrade", h.inClient(`psql $DATABASE_URL -Atc "select left(current_setting('server_version'), 2), count(*) from hits"`), "18|4000")
}

// TestFaultPostgresPoolFailover switches the primary under pooled clients, and then cuts its power.
func TestFaultPostgresPoolFailover(t *testing.T) {
	f := newFleet(t, plan{kind: "pooled", servers: 3})
	// The hosts of the test bed reach no package source, so their image has the package already.
	const image = "paas-test-pgbouncer"
	if _, said, code := f.run(f.home, "FROM postgres:17-trixie\nRUN apt-get update -qq && apt-get install -y -qq --no-install-recommends pgbouncer"+
		" && : >/etc/apt/sources.list && rm -f /etc/apt/sources.list.d/*\n", "docker", "build", "-t", image, "-"); code != 0 {
		t.Fatal(said)
	}
	t.Cleanup(func() { f.run("", "", "docker", "rmi", image) })
	f.loadImage(image)
	f.bed.must(t, "exec", f.leader().index, "docker", "tag", image, "postgres:17-trixie")
	f.must(f.home, "context", "use", "h3")
	defer f.logsIfFailed("db")
	f.must(f.home, "databases", "create", "postgres", "db", "--node", "h1", "--extensions", "pgbouncer")
	f.must(f.home, "databases", "standby", "db", "on", "--sync", "--node", "h2")
	w := f.newWriter("[process.worker]\nconstraints = [\"name=h3\"]\n")
	f.must(f.home, "link", "client", "db", "--pool")

	f.awaitInSync("db")
	f.holdIdleClient("db")
	within(t, "a switchover", w.pause("db", func() { f.must(f.home, "databases", "fail-over", "db") }), 5*time.Second)
	primary := f.awaitInSync("db")
	if old, now := f.poolClients("db", "postgres"), f.poolClients("db", "postgres-b"); old > 0 || now == 0 {
		t.Errorf("the pool of the old primary has %d clients, and that of the new one %d", old, now)
	}
	within(t, "the primary is lost", w.pause("db", func() { primary.powerOff() }), 10*time.Second)
	primary.powerOn()
	w.lostNothing("db")
}
