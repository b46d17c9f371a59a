//go:build e2e && faults

package e2e

import (
	"strings"
	"testing"
	"time"
)

func TestFaultSnapshotResetOfPostgres(t *testing.T) {
	resetToSnapshot(t, "postgres", "postgres:17-trixie", "-Atc", "select generate_series(1, 50000)")
}

func TestFaultSnapshotResetOfMariaDB(t *testing.T) {
	resetToSnapshot(t, "mariadb", "mariadb:11.8", "-Ne", "select seq from seq_1_to_50000")
}

// resetToSnapshot resets a database to a copy of its files twice. First its log is shorter than the archive's. Then it
// grows past the archive's cursor before paas looks, so that only the checksum differs.
func resetToSnapshot(t *testing.T, kind, image, flag, manyRows string) {
	f := newFleet(t, plan{kind: "reset", servers: 1})
	m := f.members[0]
	f.loadImage(image)
	sql := func(db, text string) string {
		return strings.Join(strings.Fields(f.must(f.home, "databases", "console", db, "--", flag, text)), " ")
	}
	mark := func(name string) {
		before := time.Now()
		sql("db", "insert into marks values ('"+name+"')")
		f.archivedUntil("db", before)
	}
	restores := func(name, want string, flags ...string) {
		t.Helper()
		f.must(f.home, append([]string{"databases", "restore", "db", name}, flags...)...)
		if got := sql(name, "select name from marks order by 1"); got != want {
			t.Errorf("%s has the marks %q, want %q", name, got, want)
		}
		f.must(f.home, "databases", "destroy", name, "--confirm", name)
	}
	wantResets := func(want int) {
		t.Helper()
		if events := f.told("events", "-a", "db", "-n", "500"); strings.Count(events, "reset to a snapshot") != want {
			t.Fatalf("want %d resets:\n%s", want, events)
		}
	}
	f.must(f.home, "databases", "create", kind, "db", "--plan", "tiny")
	sql("db", "create table marks (name text); insert into marks values ('first')")
	f.must(f.home, "databases", "backup", "db")
	dir := m.volumeDir("db")
	reboot := func(script string) {
		m.powerOff()
		f.bed.must(t, "start", m.index)
		m.shell(script, dir, m.home+"/snapshot")
		m.start()
		f.prints("first", "databases", "console", "db", "--", flag, "select name from marks")
	}
	const snapshot, reset = `rm -rf "$2"; cp -a "$1" "$2"`, `find "$1" -mindepth 1 -delete; cp -a "$2/." "$1"`

	reboot(snapshot)
	sql("db", "create table filler as "+manyRows)
	mark("lost")
	moment := nextSecond()
	mark("lost-too")
	wantResets(0) // a power cut is no reset
	reboot(reset)
	mark("second")
	wantResets(1)
	f.prints("point-in-time recovery of db has a gap", "alerts")
	restores("latest", "first second")
	restores("former", "first lost", "--to", moment)

	reboot(snapshot)
	mark("lost")
	f.must(f.home, "databases", "backup", "db", "--schedule", "off")
	reboot(reset)
	sql("db", "create table filler as "+manyRows)
	f.must(f.home, "databases", "backup", "db", "--schedule", "on")
	mark("third")
	wantResets(2)
	restores("overtaken", "first second third")
}
