//go:build e2e && faults

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestFaultPostgresFailover loses the primary's host again and again, which often is the leader's, too.
func TestFaultPostgresFailover(t *testing.T) {
	f := newFleet(t, plan{kind: "pair", servers: 3})
	f.loadImage("postgres:17-trixie")
	f.must(f.home, "context", "use", "h3")
	defer f.logsIfFailed("db")
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h1")
	f.must(f.home, "services", "standby", "db", "on", "--sync", "--node", "h2")
	w := f.newWriter("[process.worker]\nconstraints = [\"name=h3\"]\n")
	for _, command := range [][]string{{"services", "fail-over", "db"}, {"services", "scale", "db", "--plan", "tiny"}} {
		f.awaitInSync("db")
		within(t, command[1], w.pause("db", func() { f.must(f.home, command...) }), 5*time.Second)
	}
	for range drillRounds(20) {
		m := f.awaitInSync("db")
		within(t, fmt.Sprintf("%s lost, leader %s", m.name, f.leader().name), w.pause("db", func() { m.powerOff() }), 10*time.Second)
		m.powerOn()
	}
	w.lostNothing("db")

	m := f.awaitInSync("db") // neither paas nor the network is left to end this primary
	blackhole := func(verb string) {
		for _, other := range slices.DeleteFunc(slices.Clone(f.members), func(o *member) bool { return o == m }) {
			f.bed.must(t, "exec", m.index, "ip", "route", verb, "blackhole", other.addr)
		}
	}
	within(t, "cut off", w.pause("db", func() { m.signal(syscall.SIGSTOP); blackhole("add") }), 10*time.Second)
	contains(t, "the old primary", f.bed.must(t, "exec", m.index, "sh", "-c",
		"docker exec $(docker ps -q --filter label=paas.app=db) pg_isready; true"), "no response")
	blackhole("del")
	m.signal(syscall.SIGCONT)
	f.awaitInSync("db")
	w.lostNothing("db")

	upTo := "select count(*), sum(id) from acks where at < '" + nextSecond() + "'"
	nextSecond()
	want := f.sql("db", upTo)
	for _, m := range f.members {
		m.powerOff()
	}
	began := time.Now()
	for _, m := range f.members {
		m.powerOn()
	}
	w.writes("db")
	t.Logf("writes are back %v after the power", time.Since(began).Round(time.Second))
	f.awaitInSync("db")
	f.loadImage("postgres:17-trixie")
	f.must(f.home, "services", "clone", "db", "copy")
	if got, copied := f.sql("db", upTo), f.sql("copy", upTo); got != want || copied != want {
		t.Errorf("rows after the power loss: %s, in a clone: %s, want %s", got, copied, want)
	}
	t.Log(f.told("services", "info", "db"), f.told("services", "standby", "db", "off"))
	w.writes("db")
}

// TestFaultPostgresStandby upgrades a pair to a newer image, and then loses all servers, the standby, and the primary.
func TestFaultPostgresStandby(t *testing.T) {
	f := newFleet(t, plan{kind: "standby", servers: 1, agents: 2})
	f.loadImage("postgres:17-trixie")
	defer f.logsIfFailed("db")
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h2", "--sync")
	contains(t, "the standby's zone", f.told("services", "info", "db"), "on node h3: in step, synchronous")
	w := f.newWriter("[process.worker]\nconstraints = [\"name=h1\"]\n")
	f.bed.must(t, "exec", "1", "sh", "-c",
		"docker run --name newer postgres:17-trixie touch /newer && docker commit newer postgres:17-trixie")
	within(t, "a minor upgrade", w.pause("db", func() { f.must(f.home, "services", "upgrade", "db") }), 5*time.Second)
	f.must(f.home, "exec", "-a", "db", "postgres-b", "--", "ls", "/newer")
	server, standby, primary := f.members[0], f.members[1], f.awaitInSync("db")
	within(t, "no server for 10 s", w.pause("db", func() {
		server.end(syscall.SIGKILL)
		<-time.After(10 * time.Second)
		server.start()
	}), 2*time.Second)
	f.awaitInSync("db")
	within(t, "the standby is lost", w.pause("db", func() { standby.powerOff() }), 10*time.Second)
	w.lostNothing("db")
	primary.powerOff()
	standby.powerOn()
	f.prints("accepting", "exec", "-a", "db", "postgres", "--", "pg_isready")
	f.prints("--accept-loss", "services", "fail-over", "db", "--json")
	began := time.Now()
	f.must(f.home, "services", "fail-over", "db", "--accept-loss")
	w.writes("db")
	t.Logf("a forced failover took %v", time.Since(began).Round(time.Second))
	primary.powerOn()
	if f.awaitInSync("db") != standby {
		t.Error("the former primary took its role back")
	}
	t.Logf("in step again after %v", time.Since(began).Round(time.Second))
	f.must(f.home, "services", "backup", "db", "--verify")
}

// TestFaultPairAfterARestore restores a state from before a failover. The former primary lacks a row, and must not lead
// again.
func TestFaultPairAfterARestore(t *testing.T) {
	f := newFleet(t, plan{kind: "restored", servers: 1, agents: 2})
	f.loadImage("postgres:17-trixie")
	defer f.logsIfFailed("db")
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h2", "--sync")
	f.write(f.home, "pass", "correct horse battery\n")
	f.must(f.home, "backup", "create", "state.backup", "--with-images", "--passphrase-file", "pass")
	server, former := f.members[0], f.awaitInSync("db")
	former.powerOff()
	f.prints("SELECT 1", "services", "psql", "db", "--", "-c", "create table later as select 7 as n")
	server.end(syscall.SIGKILL)
	f.bed.must(t, "exec", server.index, "rm", "-rf", server.data())
	f.bed.must(t, "exec", server.index, f.bin, "backup", "restore", f.home+"/state.backup", "--passphrase-file",
		f.home+"/pass", "--data", server.data())
	server.start()
	f.prints("may have the newest data", "services", "standby", "db", "off")
	former.powerOn()
	f.prints("so it remains the primary", "events", "-a", "db")
	if f.awaitInSync("db") == former {
		t.Error("the former primary took its role back")
	}
	f.must(f.home, "services", "fail-over", "db")
	f.awaitInSync("db")
	f.must(f.home, "services", "standby", "db", "on")
	contains(t, "a repeated command", f.told("services", "info", "db"), "in step, synchronous")
	f.must(f.home, "services", "standby", "db", "off")
	contains(t, "the row from after the backup", f.sql("db", "update later set n = n + 1 returning n"), "8")
}

// TestFaultValkeyFailover keeps a key through a new password, two failovers and a clone.
func TestFaultValkeyFailover(t *testing.T) {
	f := newFleet(t, plan{kind: "valkey", servers: 1, agents: 1})
	f.loadImage("valkey/valkey:8")
	defer f.logsIfFailed("kv")
	f.must(f.home, "services", "create", "valkey", "kv", "--standby", "--node", "h1")
	as := func(password string, command ...string) []string {
		return append([]string{"services", "console", "kv", "--", "-e", "--user", "default", "--pass", password}, command...)
	}
	old := f.password("kv")
	f.must(f.home, as(old, "set", "n", "41")...)
	f.must(f.home, "services", "rotate", "kv")
	f.must(f.home, "services", "fail-over", "kv")
	f.fails("WRONGPASS", as(old, "get", "n")...)
	incr := as(f.password("kv"), "incr", "n")
	contains(t, "after the failover", f.told(incr...), "42")
	lost, _ := f.awaitInSync("kv").powerOff()
	f.prints("43\n", incr...)
	within(t, "the primary's host is lost", time.Since(lost), 10*time.Second)
	f.must(f.home, "services", "clone", "kv", "copy")
	f.prints("43\n", "services", "console", "copy", "--", "get", "n")
	contains(t, "the rehearsal", f.told("services", "backup", "kv", "--verify"), "1 keys")
	f.measured("paas_service_standby_in_step == 0 and paas_service_size_limit_bytes", "kv")
	f.must(f.home, "services", "console", "copy", "--", "set", "n", "last")
	f.must(f.home, "services", "destroy", "copy", "--confirm", "copy")
	f.must(f.home, "services", "restore", "copy", "again")
	f.prints("last", "services", "console", "again", "--", "get", "n")
	f.must(f.home, "services", "create", "valkey", "lru", "--cache")
	f.prints("allkeys-lru", "services", "console", "lru", "--", "config", "get", "maxmemory-policy")
}

// TestFaultMajorUpgrade goes to the next version, back and there again under load, and then changes the password.
func TestFaultMajorUpgrade(t *testing.T) {
	h := newServiceHost(t)
	defer h.logsIfFailed("db-18")
	h.must(h.home, "services", "create", "postgres", "db")
	w := h.newWriter("")
	t.Log(h.told("services", "upgrade", "db", "--version", "18"))
	h.fails("the schema cannot change", "services", "psql", "db", "--", "-c", "create table more (n int)")
	h.fails("--finish", "services", "destroy", "db-18", "--confirm", "db-18")
	from, to := "db", "db-18"
	for range 3 {
		first := h.sql(from, "create table if not exists keyless (n int); create temp table scratch (n serial); drop table scratch; update keyless set n = n + 1; select max(id) from acks")
		h.must(h.home, "services", "upgrade", "db", "--switch")
		within(t, "the switch to "+to, w.gap(to, first), 5*time.Second)
		from, to = to, from
	}
	h.must(h.home, "services", "upgrade", "db", "--finish")
	h.must(h.home, "services", "destroy", "db", "--confirm", "db")
	contains(t, "the new service", h.sql("db-18", "create table more (n int); select n, version() from keyless"),
		"3|PostgreSQL 18")
	w.lostNothing("db-18")

	old := h.password("db-18")
	within(t, "a new password", w.pause("db-18", func() { h.must(h.home, "services", "rotate", "db-18") }), time.Second)
	h.fails("authentication failed", "services", "psql", "db-18", "--", "postgresql://app:"+old+"@127.0.0.1/app", "-c", "select")
	if told := h.told("rollback", "--yes", "-a", "client"); strings.Contains(told, "~ env") {
		t.Errorf("a rollback to before the new password changes a variable:\n%s", told)
	}
	h.must(h.home, "run", "-a", "client", "--", "sh", "-c", `psql "$DATABASE_URL" -c "alter table more add m int"`)
	h.must(h.home, "services", "backup", "db-18")
	h.must(h.home, "services", "backup", "db-18", "--verify")
}
