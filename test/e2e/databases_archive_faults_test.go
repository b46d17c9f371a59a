//go:build e2e && faults

package e2e

import (
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/services"
)

// archiveBed is one server with the database db.
type archiveBed struct {
	*fleet
	kind, image string
	queryFlag   string // of the database's client
	manyRows    string // a query
	logFiles    string // a pattern for find -path
}

func TestFaultArchiveOfPostgres(t *testing.T) {
	b := archiveBed{kind: "postgres", image: "postgres:17-trixie", queryFlag: "-Atc",
		manyRows: "select generate_series(1, 50000)", logFiles: "*/pg_wal/0*"}
	b.drill(t)
}

func TestFaultArchiveOfMariaDB(t *testing.T) {
	b := archiveBed{kind: "mariadb", image: "mariadb:11.8", queryFlag: "-Ne",
		manyRows: "select seq from seq_1_to_50000", logFiles: "*/binlog.0*"}
	b.drill(t)
}

func TestFaultArchiveOfMySQL(t *testing.T) {
	b := archiveBed{kind: "mysql", image: "mysql:8.4", queryFlag: "-Ne", logFiles: "*/binlog.0*",
		manyRows: "with recursive t (n) as (select 1 union all select n + 1 from t where n < 224) select a.n from t a, t b"}
	b.drill(t)
}

func (b *archiveBed) drill(t *testing.T) {
	b.fleet = newFleet(t, plan{kind: "archive", servers: 1})
	b.loadImage(b.image)
	b.must(b.home, "databases", "create", b.kind, "db", "--plan", services.SmallestPlan(b.kind))
	b.query("db", "create table marks (name text); insert into marks values ('a')")
	b.must(b.home, "databases", "backup", "db")
	defer func() { b.t = t }()
	run := func(name string, steps func()) bool { return t.Run(name, func(t *testing.T) { b.t = t; steps() }) }
	if run("reset", func() { b.resetToSnapshots(); b.dateInTheFuture() }) {
		run("damage", b.damageLog)
	}
}

func (b *archiveBed) query(db, text string) string {
	return strings.Join(strings.Fields(b.must(b.home, "databases", "console", db, "--", b.queryFlag, text)), " ")
}

// mark commits a row, and waits until it is backed up.
func (b *archiveBed) mark(name string) {
	b.query("db", "insert into marks values ('"+name+"')")
	written := time.Now()
	b.query("db", "create table tick (n int); drop table tick") // an idle database saves no log
	b.archivedUntil("db", written)
}

func (b *archiveBed) wantRestored(name, want string, flags ...string) {
	b.t.Helper()
	b.must(b.home, append([]string{"databases", "restore", "db", name}, flags...)...)
	if got := b.query(name, "select name from marks order by 1"); got != want {
		b.t.Errorf("%s has the marks %q, want %q", name, got, want)
	}
	b.must(b.home, "databases", "destroy", name, "--confirm", name)
}

func (b *archiveBed) wantResets(want int) {
	b.t.Helper()
	if events := b.told("events", "-a", "db", "-n", "500"); strings.Count(events, "reset to a snapshot") != want {
		b.t.Fatalf("want %d resets:\n%s", want, events)
	}
}

// resetToSnapshots resets the database to a copy of its files twice. First its log is shorter than the archive's. Then
// it grows past the archive's cursor before paas looks, so that only the checksum differs.
func (b *archiveBed) resetToSnapshots() {
	const snapshot, reset = `rm -rf "$2"; cp -a "$1" "$2"`, `find "$1" -mindepth 1 -delete; cp -a "$2/." "$1"`
	m := b.members[0]
	dir := m.volumeDir("db")
	reboot := func(script string) {
		m.powerOff()
		b.bed.must(b.t, "start", m.index)
		m.shell(script, dir, m.home+"/snapshot")
		m.start()
		b.prints("READY", "databases", "console", "db", "--", b.queryFlag, "select upper('ready')")
	}
	reboot(snapshot)
	b.query("db", "create table filler as "+b.manyRows)
	b.mark("lost")
	moment := nextSecond()
	b.mark("lost-too")
	b.wantResets(0) // a power cut is no reset
	reboot(reset)
	b.mark("b")
	b.wantResets(1)
	b.prints("point-in-time recovery of db has a gap", "alerts")
	b.wantRestored("latest", "a b")
	b.wantRestored("former", "a lost", "--to", moment)

	reboot(snapshot)
	b.mark("lost")
	b.must(b.home, "databases", "backup", "db", "--schedule", "off")
	reboot(reset)
	b.query("db", "create table filler as "+b.manyRows)
	b.must(b.home, "databases", "backup", "db", "--schedule", "on")
	b.mark("c")
	b.wantResets(2)
	b.wantRestored("overtaken", "a b c")
}

// dateInTheFuture gives the newest piece of the log the date that a clock 5 days ahead would have.
func (b *archiveBed) dateInTheFuture() {
	var info struct{ Backups []struct{ ID string } }
	b.into(&info, b.home, "databases", "info", "db")
	m := b.members[0]
	m.end(syscall.SIGTERM)
	m.shell(`cd "$1"; last=$(ls *_log_* | tail -1); mv "$last" "$(date -d '5 days' +%s000)_${last#*_}"`,
		m.data()+"/backups/"+info.Backups[0].ID)
	m.start()
	b.prints("a new series begins", "events", "-a", "db")
	b.mark("d")
	moment := nextSecond()
	b.mark("e")
	b.wantRestored("corrected", "a b c d", "--to", moment)
}

// damageLog overwrites a commit in the database's log before it is backed up.
func (b *archiveBed) damageLog() {
	b.query("db", "delete from marks")
	b.mark("intact")
	b.must(b.home, "databases", "backup", "db", "--schedule", "off")
	b.query("db", "insert into marks values ('unreadable')")
	b.query("db", "create table later as "+b.manyRows) // Postgres would send recent WAL from its memory
	b.members[0].shell(`find "$1" -path "$2" -exec grep -Habo unreadable {} + | while IFS=: read -r file offset _; do
		printf XXXX | dd of="$file" bs=1 seek="$offset" conv=notrunc; done`, b.members[0].volumeDir("db"), b.logFiles)
	b.must(b.home, "databases", "backup", "db", "--schedule", "on")
	b.mark("f")
	_, refusal, _ := b.paas(b.home, "databases", "restore", "db", "damaged")
	b.t.Log(refusal)
	advice := regexp.MustCompile(`--to\s+(\S+)`).FindStringSubmatch(refusal)
	if advice == nil {
		b.t.Fatal("the restore names no time that works")
	}
	b.wantRestored("fallback", "intact", "--to", advice[1])
}
