//go:build e2e && faults

package e2e

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/api"
)

// applyMountsProject applies a project with a writable directory, a read-only volume, and a VOLUME inside a volume. It
// returns its directory.
func (f *fleet) applyMountsProject() string {
	f.t.Helper()
	dir := f.t.TempDir()
	if err := os.Mkdir(dir+"/storage", 0o755); err != nil {
		f.t.Fatal(err)
	}
	f.write(dir, "storage/README", "seed\n")
	f.write(dir, "Dockerfile", "FROM busybox\nVOLUME /data/store\n")
	f.write(dir, "compose.yaml", `name: mounts
services:
  app:
    build: .
    init: true
    command: sleep 9999
    environment: {KEY: $SERVICE_PASSWORD_KEY, LEVEL: "${LEVEL:-info}"}
    volumes: [./storage:/storage, data:/data]
  backup: {image: busybox, init: true, command: sleep 9999, depends_on: [app], volumes: ["data:/data:ro"]}
`)
	f.must(dir, "apply", "--yes")
	return dir
}

func (f *fleet) servicePrints(service, command, want string) {
	f.t.Helper()
	f.prints(want, "exec", "-a", "mounts-"+service, "main", "--", "sh", "-c", command)
}

// checkMountsProject checks that what the project of applyMountsProject writes outlives a release and a rollback.
func (f *fleet) checkMountsProject(dir string) {
	f.t.Helper()
	const read = "echo $LEVEL $(cat /storage/README /storage/g /data/g /data/store/g)"
	f.servicePrints("app", "echo row | tee /storage/g /data/g /data/store/g", "row")
	f.servicePrints("backup", "rm -f /data/g 2>&1; true", "Read-only file system")
	f.write(dir, ".env", "LEVEL=debug\n")
	f.must(dir, "apply", "--yes")
	f.servicePrints("app", read, "debug seed row row row")
	f.must(dir, "rollback", "--yes", "-a", "mounts-app")
	f.servicePrints("app", read, "info seed row row row")
}

// TestFaultDockerPrune prunes the engine of a test bed while volumes are idle, also after a reboot without paas.
func TestFaultDockerPrune(t *testing.T) {
	f := newFleet(t, plan{kind: "prune", servers: 1})
	m := f.members[0]
	f.loadImage("busybox")
	f.checkMountsProject(f.applyMountsProject())
	f.must(f.home, "ps", "stop", "-a", "mounts-app")
	m.shell("docker system prune -af --volumes")
	m.powerOff()
	f.bed.must(t, "start", m.index)
	m.shell("docker system prune -af --volumes")
	m.start()
	f.allUp(time.Minute)
	f.must(f.home, "ps", "start", "-a", "mounts-app")
	f.servicePrints("app", "echo $(cat /storage/g /data/g /data/store/g)", "row row row")

	m.end(syscall.SIGTERM)
	m.shell(`HOME=$HOST_DATA "$1" down --purge --yes --data "$2"`, f.bin, m.data())
	m.shell(`test -z "$(docker ps -aq; docker images -q paas-volume-keeper)"; docker volume rm $(docker volume ls -q)`)
}

// TestFaultVolumesOfALostCluster loses the only data directory without a backup. A new cluster adopts a volume and a
// database.
func TestFaultVolumesOfALostCluster(t *testing.T) {
	f := newFleet(t, plan{kind: "lostvol", servers: 1})
	m := f.members[0]
	f.loadImage("busybox")
	f.loadImage("postgres:17-trixie")
	f.deployWorker("blog")
	f.attachData("blog", m.name)
	f.workerPrints("blog", "echo upload | tee /data/f", "upload")
	f.must(f.home, "databases", "create", "postgres", "db", "--plan", "tiny")
	f.sql("db", "create table t as select 'first' v")
	labels, err := m.docker("volume", "ls", "--format", `{{.Label "paas.cluster"}}`)
	if err != nil {
		t.Fatal(err)
	}
	lost := strings.Fields(labels)[0]
	m.loseDataDirectory()
	m.shell(`: >"$1"`, m.log) // it has the old login
	f.must(f.home, "context", "remove", m.name)
	m.start("--ignore-cluster", lost)
	f.login()
	f.prints("blog", "volumes", "orphans")

	var orphans []api.OrphanedVolume
	f.into(&orphans, f.home, "volumes", "orphans", "--json")
	first := string(orphans[0].ID)
	f.fails("another cluster", "volumes", "destroy-orphan", first, "--confirm", first)
	f.fails("docker stop", "volumes", "adopt", first, "-a", "blog")
	m.shell(`docker stop $(docker ps -q --filter label=paas.cluster="$1")`, lost)
	for _, v := range orphans {
		f.must(f.home, "volumes", "adopt", string(v.ID), "-a", string(v.App))
	}
	f.prints("No orphaned volumes", "volumes", "orphans")
	m.shell("docker system prune -f --volumes")
	f.deployWorker("blog")
	f.told("volumes", "attach", "data", "/data", "--process", "worker", "-a", "blog")
	f.workerPrints("blog", "cat /data/f", "upload")
	f.must(f.home, "volumes", "backup", "data", "-a", "blog")
	f.must(f.home, "databases", "create", "postgres", "db", "--plan", "tiny", "--reuse")
	contains(t, "the table", f.sql("db", "select v from t"), "first")
}
