//go:build e2e

package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// writer is an app in which pgbench inserts numbered rows into db without end, and logs each acknowledged one.
type writer struct{ *host }

func (h *host) newWriter(settings string) writer {
	h.sql("db", "create table acks (id serial primary key, run bigint, client int, n int); create table keyless (n int); insert into keyless values (0)")
	h.must(h.home, "apps", "create", "client")
	h.must(h.home, "link", "client", "db")
	dir := h.t.TempDir()
	h.write(dir, "paas.toml", "[build]\nimage = \"postgres:17-trixie\"\n"+settings)
	h.write(dir, "Procfile", `worker: cd /tmp; printf '%s\n' '\set n :n + 1' 'insert into acks (run, client, n) values (:run, :client_id, :n);' >w.sql; `+
		`while sleep 0.1; do run=$(date +%s%3N); pgbench -n -c4 -R100 -T3600 -f w.sql -Dn=0 -Drun=$run -l --log-prefix=acks.$run "$DATABASE_URL"; done`+"\n")
	h.must(dir, "deploy", ".", "-a", "client")
	h.must(dir, "scale", "worker=1", "-a", "client")
	h.sql("db", "alter table acks add at timestamptz default clock_timestamp()")
	w := writer{h}
	w.writes("db")
	return w
}

// writes waits until a service gets new rows.
func (w writer) writes(service string) {
	w.t.Helper()
	w.prints("NEW ROWS", "services", "psql", service, "--", "-Atc",
		fmt.Sprintf("select upper('new rows') from acks where at > to_timestamp(%d / 1e3) limit 1", time.Now().UnixMilli()))
}

// pause calls do, and returns the longest gap between two rows in the service that serves afterwards.
func (w writer) pause(service string, do func()) time.Duration {
	w.t.Helper()
	first := w.sql(service, "select max(id) from acks")
	do()
	return w.gap(service, first)
}

func (w writer) gap(service, first string) time.Duration {
	w.t.Helper()
	w.writes(service)
	d, err := time.ParseDuration(w.sql(service,
		"select round(extract(epoch from max(gap)), 2) from (select at - lag(at) over (order by at) gap from acks where id >= "+first+") g") + "s")
	if err != nil {
		w.t.Fatal(err)
	}
	return d
}

// lostNothing compares the logs of all runs of pgbench that have ended with the rows.
func (w writer) lostNothing(service string) {
	w.t.Helper()
	acked := strings.Fields(w.must(w.home, "exec", "-a", "client", "worker", "--", "sh", "-c",
		`cd /tmp; awk '$3 ~ /^[0-9]+$/ { split(FILENAME, f, "."); print f[2] "|" $1 "|" $2 }' $(ls acks.* | head -n -1) /dev/null`))
	rows := strings.Fields(w.sql(service, "select run, client, n from acks"))
	slices.Sort(rows)
	lost := slices.DeleteFunc(slices.Clone(acked), func(ack string) bool { _, found := slices.BinarySearch(rows, ack); return found })
	w.t.Logf("%d of %d acknowledged commits are lost", len(lost), len(acked))
	if len(lost) > 0 || len(acked) == 0 {
		w.t.Errorf("lost: %.200s", strings.Join(lost, " "))
	}
}

// awaitInSync waits until a service's standby can take over, and returns the primary's host.
func (f *fleet) awaitInSync(service string) *member {
	f.t.Helper()
	f.prints(`"in-step"`, "services", "info", service, "--json")
	return f.member(regexp.MustCompile(`on node (h\d)`).FindStringSubmatch(f.told("services", "info", service))[1])
}

func (h *host) logsIfFailed(service string) {
	if h.t.Failed() {
		out, _, _ := h.paas(h.home, "logs", "-a", service, "-n", "40")
		events, _, _ := h.paas(h.home, "events", "-a", service)
		h.t.Log(out, tail(events, 15))
	}
}
