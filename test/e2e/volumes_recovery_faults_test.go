//go:build e2e && faults

package e2e

import (
	"encoding/json"
	"strings"
	"syscall"
	"testing"
	"time"
)

// deployWorker deploys an app whose worker does nothing.
func (f *fleet) deployWorker(app string) {
	f.t.Helper()
	dir := f.t.TempDir()
	f.write(dir, "Dockerfile", "FROM busybox\n")
	f.write(dir, "Procfile", "worker: trap 'rm -f /data/pid; exit' TERM; while sleep 0.2; do :; done\n")
	f.must(dir, "apps", "create", app)
	f.must(dir, "deploy", dir, "-a", app)
	f.must(dir, "scale", "worker=1", "-a", app)
}

// attachData gives an app's worker the volume data on a node, and returns its ID.
func (f *fleet) attachData(app, node string) string {
	f.t.Helper()
	var v struct{ ID string }
	if err := json.Unmarshal([]byte(f.must(f.home, "volumes", "create", "data", "--node", node, "-a", app, "--json")),
		&v); err != nil {
		f.t.Fatal(err)
	}
	f.told("volumes", "attach", "data", "/data", "--process", "worker", "-a", app)
	return v.ID
}

// workerPrints waits until a shell command in an app's worker prints a text.
func (f *fleet) workerPrints(app, command, want string) {
	f.t.Helper()
	f.prints(want, "exec", "-a", app, "worker", "--", "sh", "-c", command)
}

// volumeDir returns the directory of an app's only volume on m.
func (m *member) volumeDir(app string) string {
	m.f.t.Helper()
	return strings.TrimSpace(m.f.bed.must(m.f.t, "exec", m.index, "sh", "-c",
		`docker volume inspect -f '{{.Mountpoint}}' $(docker volume ls -q --filter label=paas.app="$0")`, app))
}

func (m *member) shell(script string, args ...string) string {
	m.f.t.Helper()
	return m.f.bed.must(m.f.t, append([]string{"exec", m.index, "sh", "-ec", script, "sh"}, args...)...)
}

func (f *fleet) backUpState() {
	f.t.Helper()
	f.write(f.home, "pass", "correct horse battery\n")
	f.must(f.home, "backup", "create", "state.backup", "--with-images", "--passphrase-file", "pass")
}

// loseDataDirectory kills paas on m and removes its data directory. Docker keeps its volumes and containers.
func (m *member) loseDataDirectory() {
	m.f.t.Helper()
	m.end(syscall.SIGKILL)
	m.shell(`rm -rf "$1"`, m.data())
}

// restoreState starts m from the file of backUpState.
func (m *member) restoreState() {
	m.f.t.Helper()
	m.f.bed.must(m.f.t, "exec", m.index, m.f.bin, "backup", "restore", m.f.home+"/state.backup", "--passphrase-file",
		m.f.home+"/pass", "--data", m.data())
	m.start()
	m.f.prints(m.name, "nodes")
}

// TestFaultRestoreKeepsData loses the data directories of all servers, which run a database pair and an app with a
// volume. The pair has failed over since the backup.
func TestFaultRestoreKeepsData(t *testing.T) {
	f := newFleet(t, plan{kind: "reattach", servers: 3})
	f.loadImage("postgres:17-trixie")
	f.loadImage("busybox")
	defer f.logsIfFailed("db")
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h1")
	f.must(f.home, "services", "standby", "db", "on", "--sync", "--node", "h2")
	f.deployWorker("blog")
	f.attachData("blog", "h3")
	f.awaitInSync("db")
	f.backUpState()
	f.must(f.home, "services", "fail-over", "db")
	f.awaitInSync("db")
	f.sql("db", "create table later as select generate_series(1, 1000) as n")
	f.workerPrints("blog", "echo written later | tee /data/file", "written later")

	for _, m := range f.members {
		m.loseDataDirectory()
	}
	f.members[0].restoreState()
	began := time.Now()
	f.members[1].join()
	f.members[2].join()
	f.workerPrints("blog", "cat /data/file", "written later")
	f.prints("UPDATE 1000", "services", "psql", "db", "--", "-c", "update later set n = n + 1")
	t.Logf("both serve their data %v after the restore", time.Since(began).Round(time.Second))
	if primary := f.awaitInSync("db"); primary.name != "h2" {
		t.Errorf("the primary is on %s", primary.name)
	}
	contains(t, "the orphans", f.told("volumes", "orphans"), "No orphaned volumes")
}

// TestFaultRestoreKeepsVolumesApart restores one backup twice, and lets a removed host join again.
func TestFaultRestoreKeepsVolumesApart(t *testing.T) {
	f := newFleet(t, plan{kind: "apart", servers: 1, agents: 1})
	f.loadImage("busybox")
	server, agent := f.members[0], f.members[1]
	f.deployWorker("payroll")
	f.deployWorker("notes")
	f.backUpState()
	var ids []string
	for _, app := range []string{"payroll", "notes"} {
		ids = append(ids, f.attachData(app, "h2"))
		f.workerPrints(app, "echo "+app+" >>/data/file; echo holds $(cat /data/file).", "holds "+app+".")
		server.loseDataDirectory()
		server.restoreState()
		f.prints(ids[len(ids)-1]+"\t", "volumes", "orphans")
	}
	if ids[0] == ids[1] {
		t.Fatalf("both volumes are %s", ids[0])
	}
	notes := agent.volumeDir("notes")
	f.told("volumes", "destroy-orphan", ids[1], "--confirm", ids[1])
	agent.shell(`for i in $(seq 60); do [ -e "$1" ] || exit 0; sleep 1; done; exit 1`, notes)
	f.told("volumes", "adopt", ids[0], "-a", "payroll")
	f.told("volumes", "attach", "data", "/data", "--process", "worker", "-a", "payroll")
	f.workerPrints("payroll", "echo holds $(cat /data/file).", "holds payroll.")

	f.told("nodes", "remove", "h2", "--force", "--yes")
	agent.loseDataDirectory()
	agent.join()
	f.workerPrints("payroll", "echo holds $(cat /data/file).", "holds payroll.")
}

// TestFaultVolumeNeverStartsEmpty cuts the power of a host. It returns before the server does, with the directory of an
// app's volume emptied and a database's directory replaced.
func TestFaultVolumeNeverStartsEmpty(t *testing.T) {
	f := newFleet(t, plan{kind: "empty", servers: 1, agents: 1})
	f.loadImage("postgres:17-trixie")
	f.loadImage("busybox")
	defer f.logsIfFailed("db")
	server, agent := f.members[0], f.members[1]
	for _, app := range []string{"blog", "unused"} {
		f.deployWorker(app)
		f.attachData(app, "h2")
	}
	f.workerPrints("blog", "echo first | tee /data/file", "first")
	f.told("volumes", "backup", "data", "-a", "blog")
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h2")
	f.sql("db", "create table kept as select generate_series(1, 1000) as n")
	blog, db := agent.volumeDir("blog"), agent.volumeDir("db")

	server.end(syscall.SIGTERM)
	agent.powerOff()
	f.bed.must(t, "exec", "0", "sh", "-ec", `rm "$1/file"; mv "$2" "$2.disk"; mkdir "$2"`, "sh", blog, db)
	agent.powerOn()
	f.await("the agent refuses both without a server", time.Minute, func() string {
		if strings.Count(agent.said(), "is missing or empty") < 2 {
			return tail(agent.said(), 10)
		}
		return ""
	})
	server.start()
	f.prints("paas volumes accept-loss data -a blog", "ps", "-a", "blog")
	f.prints("paas volumes accept-loss vol-", "ps", "-a", "db")
	t.Log(f.told("ps", "-a", "db"))
	f.measured("paas_volume_missing == 1", "blog")
	f.measured("paas_volume_missing == 1", "db")
	f.fails("is missing or empty", "volumes", "backup", "data", "-a", "blog")
	f.fails("is missing or empty", "volumes", "clone", "data", "copy", "-a", "blog")
	f.workerPrints("unused", "echo runs | tee /data/pid", "runs")
	f.told("restart", "-a", "unused") // it empties its volume when it stops

	agent.shell(`rmdir "$1"; mv "$1.disk" "$1"`, db)
	f.prints("UPDATE 1000", "services", "psql", "db", "--", "-c", "update kept set n = n + 1")
	f.fails("no node reports", "volumes", "accept-loss", "data", "--confirm", "data", "-a", "unused")
	before := nextSecond()
	f.told("volumes", "accept-loss", "data", "--confirm", "data", "-a", "blog")
	f.workerPrints("blog", "echo holds $(ls /data).", "holds .")
	f.told("volumes", "restore", "data", "restored", "--to", before, "-a", "blog")
	f.told("volumes", "attach", "restored", "/restored", "--process", "worker", "-a", "blog")
	f.workerPrints("blog", "cat /restored/file", "first")

	f.told("ps", "stop", "-a", "db")
	agent.shell(`find "$1" -mindepth 1 -delete`, db)
	f.told("ps", "start", "-a", "db", "--detach")
	f.prints("its data is missing", "volumes", "-a", "db")
	f.told("volumes", "accept-loss", "postgres-17", "--confirm", "postgres-17", "-a", "db")
	f.prints("CREATE TABLE", "services", "psql", "db", "--", "-c", "create table kept ()")
	f.told("services", "backup", "db")
}

// TestFaultLostVolumeOfAPairIsRefilled replaces the disk of a primary. The standby takes over, and the empty volume
// gets the data again only when its loss is accepted.
func TestFaultLostVolumeOfAPairIsRefilled(t *testing.T) {
	f := newFleet(t, plan{kind: "refill", servers: 1, agents: 1})
	f.loadImage("postgres:17-trixie")
	defer f.logsIfFailed("db")
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h2", "--sync")
	first := f.awaitInSync("db")
	f.sql("db", "create table kept as select generate_series(1, 1000) as n")
	f.fails("paas databases fail-over db", "volumes", "accept-loss", "postgres-17", "--confirm", "postgres-17", "-a", "db")
	first.shell(`mv "$1" "$1.disk"; mkdir "$1"; docker kill $(docker ps -q --filter label=paas.app=db)`, first.volumeDir("db"))
	update := []string{"services", "psql", "db", "--", "-c", "update kept set n = n + 1"}
	f.prints("UPDATE 1000", update...)
	f.prints("volume postgres-17-standby of app db is missing", "volumes", "-a", "db")
	f.told("volumes", "accept-loss", "postgres-17-standby", "--confirm", "postgres-17-standby", "-a", "db")
	f.awaitInSync("db")
	f.must(f.home, "services", "fail-over", "db")
	if f.awaitInSync("db") != first {
		t.Error("the refilled standby did not take over")
	}
	f.prints("UPDATE 1000", update...)
}
