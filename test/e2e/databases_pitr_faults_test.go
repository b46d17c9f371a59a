//go:build e2e && faults

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

type backupSpan struct{ From, To time.Time }

// archivedUntil waits until a service can be restored to a moment, and returns the times that can be restored.
func (h *host) archivedUntil(service string, moment time.Time) (spans []backupSpan) {
	h.t.Helper()
	h.await("the backups reach "+moment.String(), 90*time.Second, func() string {
		var info struct {
			Backups []struct{ Spans []backupSpan }
		}
		h.into(&info, h.home, "services", "info", service, "--json")
		if spans = info.Backups[len(info.Backups)-1].Spans; len(spans) == 0 || spans[len(spans)-1].To.Before(moment) {
			return fmt.Sprint(spans)
		}
		return ""
	})
	return spans
}

// TestFaultPITRAcrossFailovers fails over immediately after each new copy of a standby, the last time with a loss of WAL
// that the archive has already.
func TestFaultPITRAcrossFailovers(t *testing.T) {
	f := newFleet(t, plan{kind: "pitr", servers: 1, agents: 1})
	f.loadImage("postgres:17-trixie")
	defer f.logsIfFailed("db")
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h2", "--plan", "tiny")
	f.sql("db", "create table marks (n serial, name text)")
	f.must(f.home, "services", "backup", "db")
	mark := func(name string) (written time.Time) {
		written = time.Now()
		f.sql("db", "insert into marks (name) values ('"+name+"')")
		return written
	}
	shell := func(line string) { f.must(f.home, "exec", "-a", "db", "postgres", "--", "bash", "-ec", line) }
	moments := map[string]string{}
	for _, name := range []string{"a", "b", "c", "d"} {
		mark(name)
		f.must(f.home, "services", "standby", "db", "on")
		f.must(f.home, "services", "fail-over", "db")
		if name == "b" {
			moments["a b"] = nextSecond()
		}
		f.awaitInSync("db")
		f.must(f.home, "services", "standby", "db", "off")
		f.prints("destroyed", "volumes", "destroy", "postgres-17-standby", "-a", "db", "--confirm", "postgres-17-standby")
	}

	f.must(f.home, "services", "standby", "db", "on")
	primary := f.awaitInSync("db")
	shell(`kill -STOP $(psql -U postgres -Atc "select pid from pg_stat_replication where application_name = 'standby'")`)
	shell(`psql -U postgres -c "create table filler ()" -c "select pg_switch_wal()"`) // the archive gets a segment that the standby never sees
	mark("lost")
	moments["a b c d lost"] = nextSecond()
	f.archivedUntil("db", mark("later"))
	primary.powerOff()
	f.await("the standby takes over", 2*time.Minute, func() string {
		if out, _, _ := f.paas(f.home, "services", "psql", "db", "--", "-Atc",
			"select pg_is_in_recovery()"); strings.TrimSpace(out) == "f" {
			return ""
		}
		if !strings.Contains(f.told("services", "info", "db", "--json"), `"alone"`) {
			return "it is still failing over"
		}
		_, errs, _ := f.paas(f.home, "services", "fail-over", "db", "--accept-loss")
		return "asked for it: " + errs
	})
	mark("e")
	moments["a b c d e"] = nextSecond()
	if spans := f.archivedUntil("db", mark("f")); len(spans) != 1 ||
		strings.Contains(f.told("events", "-a", "db", "-n", "500"), "has a gap") {
		t.Fatalf("after 5 failovers, these times can be restored: %v", spans)
	}
	for want, moment := range moments {
		restored := "at-" + strings.ReplaceAll(want, " ", "")
		f.must(f.home, "services", "restore", "db", restored, "--to", moment)
		if got := f.sql(restored, "select string_agg(name, ' ' order by n) from marks"); got != want {
			t.Errorf("as of %s the marks are %q, want %q", moment, got, want)
		}
	}
}

// TestFaultPITRGap lets Postgres remove WAL that the archive lacks.
func TestFaultPITRGap(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "services", "create", "postgres", "db", "--plan", "tiny")
	h.must(h.home, "services", "backup", "db")
	h.must(h.home, "services", "backup", "db", "--schedule", "off")
	h.must(h.home, "exec", "-a", "db", "postgres", "--", "bash", "-ec",
		`for n in {1..12}; do psql -U postgres -c "create table t$n ()" -c "select pg_switch_wal()" -c checkpoint; done`)
	began := time.Now()
	h.must(h.home, "services", "backup", "db", "--schedule", "on")
	h.prints("point-in-time recovery has a gap", "events", "-a", "db")
	reported := time.Now()
	if spans := h.archivedUntil("db", began); len(spans) != 2 {
		t.Errorf("these times can be restored: %v", spans)
	}
	within(t, "the gap is closed", time.Since(reported), 20*time.Second)
	h.prints("point-in-time recovery of db has a gap", "alerts")
}
