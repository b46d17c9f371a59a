//go:build e2e && faults

package e2e

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// inBackground starts a command, and returns a function that waits for all of its output.
func (f *fleet) inBackground(args ...string) (output func() string) {
	done := make(chan string, 1)
	go func() {
		defer close(done)
		out, errs, _ := f.paas(f.home, args...)
		done <- out + errs
	}()
	return func() string { return <-done }
}

// awaitDocker waits until a docker command on m prints a text.
func (m *member) awaitDocker(command, text string) {
	m.f.t.Helper()
	m.shell(`for i in $(seq 600); do docker `+command+` | grep -q "$1" && exit 0; sleep 0.1; done; exit 1`, text)
}

// TestFaultVolumeMoveLosesItsLeader kills the server during the copy. After its restart it finishes the move. A move
// whose client gives up is rolled back.
func TestFaultVolumeMoveLosesItsLeader(t *testing.T) {
	f := newFleet(t, plan{kind: "move", servers: 1, agents: 1})
	f.loadImage("busybox")
	f.deployWorker("blog")
	f.attachData("blog", "h2")
	f.workerPrints("blog", `cd /data; truncate -s 1G sparse; for i in $(seq 200); do head -c 9999 /dev/urandom >file$i; done
		md5sum file* >sums; echo written`, "written")
	const check = `cd /data; md5sum -sc sums && echo $(ls | wc -l) files, $(stat -c %s sparse) bytes`
	const intact = "202 files, 1073741824 bytes"

	output := f.inBackground("volumes", "move", "data", "--node", "h1", "-a", "blog")
	f.members[0].awaitDocker("volume ls -q", "blog-data")
	killed := f.members[0].end(syscall.SIGKILL)
	f.members[0].start()
	f.prints("the move of volume data is in progress", "volumes", "-a", "blog")
	contains(t, "the command", output(), "Continuing after a restart", "volume data is moved")
	f.prints("volume data moved", "events", "-a", "blog")
	f.workerPrints("blog", check, intact)
	t.Logf("the app runs on the moved volume %v after the kill", time.Since(killed).Round(time.Second))
	contains(t, "the events", f.told("events", "-a", "blog"), "was interrupted and is restarting")
	contains(t, "the volume", f.told("volumes", "info", "data", "-a", "blog"), "h1")
	contains(t, "the old volume", f.told("volumes", "info", "data-old", "-a", "blog"), "h2")
	f.prints("data of volume data-old deleted", "events", "-a", "blog")
	if dirs := strings.Fields(f.members[0].volumeDir("blog")); len(dirs) != 1 {
		t.Errorf("the partial copy is left: %v", dirs)
	}

	f.paas(f.home, "volumes", "move", "data", "back", "--node", "h2", "--timeout", "2s", "-a", "blog")
	f.prints("was rolled back: the command was interrupted", "events", "-a", "blog")
	f.workerPrints("blog", check, intact)
	contains(t, "the volume", f.told("volumes", "info", "data", "-a", "blog"), "h1")
}

// TestFaultServiceRestoreLosesItsLeader kills the leader for good while Postgres is restored on another server.
func TestFaultServiceRestoreLosesItsLeader(t *testing.T) {
	f := newFleet(t, plan{kind: "resume", servers: 3})
	f.loadImage("postgres:17-trixie")
	defer f.logsIfFailed("copy")
	others := f.followers()
	f.must(f.home, "services", "create", "postgres", "db", "--version", "17", "--node", others[0].name)
	f.sql("db", "create table kept as select generate_series(1, 500000) as n")
	f.must(f.home, "services", "backup", "db")
	f.sql("db", "insert into kept values (0)")

	leader, target := f.leader(), others[1]
	if leader == others[0] || leader == target {
		t.Fatalf("the leader changed to %s before the fault", leader.name)
	}
	output := f.inBackground("services", "restore", "db", "copy", "--node", target.name)
	target.awaitDocker("ps --format '{{.Names}}'", "restore")
	killed := leader.end(syscall.SIGKILL)
	f.prints("the restore of database copy is in progress", "services", "info", "copy")
	contains(t, "the command", output(), "Continuing after a restart", "copy is ready")
	f.prints("the restore of database copy finished", "events", "-a", "copy")
	t.Logf("the service runs %v after the kill", time.Since(killed).Round(time.Second))
	contains(t, "the events", f.told("events", "-a", "copy"), "was interrupted and is restarting")
	if got := f.sql("copy", "select count(*), sum(n) from kept"); got != "500001|125000250000" {
		t.Errorf("the restored table has %s", got)
	}
}
