//go:build e2e && faults

package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// startS3Outside runs versitygw with the buckets "backups" and "empty" on host 0, and returns its URL and directory.
func (f *fleet) startS3Outside() (url, dir string) {
	dir = f.t.TempDir()
	cmd := f.command(f.t.Context(), "../../bin/versitygw", "--port", "10.77.0.254:7070", "--access", "tester", "--secret",
		"right", "posix", dir)
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "backups"), 0o755), os.Mkdir(filepath.Join(dir, "empty"), 0o755),
		cmd.Start()); err != nil {
		f.t.Fatalf("%v; scripts/host faults installs it", err)
	}
	f.t.Cleanup(func() { _ = cmd.Wait() })
	return "http://10.77.0.254:7070", dir
}

// TestFaultAllHostsLost restores a cluster with one command, on a host that has no images and reaches no registry.
func TestFaultAllHostsLost(t *testing.T) {
	f := newFleet(t, plan{kind: "lost", servers: 1, agents: 1})
	s3, folder := f.startS3Outside()
	for _, image := range []string{"postgres:17-trixie", "valkey/valkey:8", "mariadb:11.8", "busybox"} {
		f.loadImage(image)
	}
	bucket := f.setBucket(s3+"/backups", "right")
	access := bucket[1:]
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h2", "--standby", "--plan", "tiny")
	f.must(f.home, "services", "create", "valkey", "kv", "--node", "h1", "--plan", "tiny")
	f.must(f.home, "services", "create", "valkey", "cache", "--node", "h2", "--cache", "--plan", "tiny")
	f.must(f.home, "services", "create", "mariadb", "legacy", "--node", "h2", "--plan", "tiny")
	f.deployShop()
	f.must(f.home, "volumes", "create", "scratch", "-a", "shop", "--node", "h1")
	f.must(f.home, "volumes", "backup", "scratch", "--schedule", "off", "-a", "shop")
	f.must(f.home, "volumes", "attach", "scratch", "/scratch", "--process", "worker", "-a", "shop")
	f.must(f.home, "scale", "worker=1", "-a", "shop")
	f.must(f.home, "services", "console", "kv", "--", "set", "greeting", "hello")
	f.must(f.home, "services", "backup", "kv")
	f.mariaSQL("legacy", "create table people (name text); insert into people values ('dumped')")
	f.must(f.home, "services", "backup", "legacy")
	f.must(f.home, "services", "backup", "db")
	f.awaitInSync("db")
	f.must(f.home, "services", "fail-over", "db") // the roles are swapped, and the log has a second timeline
	f.stateBackedUp(bucket)
	f.sql("db", "create table orders as select generate_series(1, 1000) n")
	f.mariaSQL("legacy", "insert into people values ('logged')")
	written := time.Now()
	f.await("the bucket has the last commits", time.Minute, func() string {
		var b struct {
			Volumes []struct {
				App   string
				Until time.Time
			}
		}
		f.sql("db", "select pg_current_xact_id()")
		f.mariaSQL("legacy", "create or replace table filler (n int)")
		f.into(&b, f.home, slices.Concat([]string{"backup", "verify", "--json"}, bucket)...)
		current := map[string]bool{}
		for _, v := range b.Volumes {
			current[v.App] = current[v.App] || v.Until.After(written.Add(2*time.Second))
		}
		if !current["db"] || !current["legacy"] {
			return "not yet"
		}
		return ""
	})
	password := f.password("db")

	dir := filepath.Join(f.home, "restored")
	f.fails("is still running at", slices.Concat([]string{"backup", "restore", "--data", dir}, bucket)...)
	f.fails("has no cluster backup", slices.Concat([]string{"backup", "restore", "--data", dir, s3 + "/empty"}, access)...)
	f.write(f.home, "wrong", "correct horse battery\n")
	f.fails("does not decrypt any backup", slices.Concat([]string{"backup", "restore", "--data", dir}, bucket[:5],
		[]string{"--passphrase-file", "wrong"})...)
	if _, err := os.Stat(dir); err == nil {
		t.Error("a restore that was refused made its directory")
	}
	for _, m := range f.members {
		m.powerOff()
	}
	files := func() []string {
		out, _, _ := f.shell(folder, "find backups -type f -regex '.*[.]age\\|.*[.]pack' -printf '%p %s %T@\n'")
		return strings.Split(out, "\n")
	}
	before := files()

	h3, began := f.spare, time.Now()
	restore := f.restoreOnSpare(bucket)
	t.Log(h3.said())
	contains(t, "the restore", h3.said(), "volume scratch of shop has no backup",
		"volume valkey-8 of cache has no backup: it is a cache")
	f.prints("postgres-17-restore", "volumes", "-a", "db")
	h3.end(syscall.SIGKILL) // while the database is being restored
	h3.start(restore...)

	f.prints("1000", "services", "psql", "db", "--", "-Atc", "select count(*) from orders")
	f.prints("hello", "services", "console", "kv", "--", "get", "greeting")
	f.prints("dumped,logged", "services", "console", "legacy", "--", "-Ne", "select group_concat(name order by name) from people")
	f.prints("PONG", "services", "console", "cache", "--", "ping")
	router := f.through(h3)
	f.await("the app serves its volume", 2*time.Minute, func() string { return ask(router.client, "https://shop.localhost/", "built") })
	t.Logf("apps serve %v after the command", time.Since(began).Round(time.Second))
	f.prints("SCRAM", "exec", "-a", "shop", "web", "--", "sh", "-c",
		`(printf '\0\0\0\22\0\3\0\0user\0app\0\0'; sleep 1) | nc db.internal 5432`)
	f.prints("1000", "exec", "-a", "db", "postgres-b", "--", "sh", "-c",
		`psql -Atc "select count(*) from orders" postgresql://app:`+password+`@$(hostname -i)/app`)
	f.prints("volume scratch has no backup", "events", "-a", "shop")
	f.fails("", "exec", "-a", "shop", "worker", "--", "true")
	f.must(f.home, "volumes", "accept-loss", "scratch", "-a", "shop", "--confirm", "scratch")
	f.prints("EMPTY", "exec", "-a", "shop", "worker", "--", "sh", "-c", "ls /scratch && echo empty | tr a-z A-Z")

	f.must(f.home, "services", "backup", "db")
	f.must(f.home, "services", "restore", "db", "copy") // with the image that the cluster has
	if got := f.sql("copy", "select count(*) from orders"); got != "1000" {
		t.Errorf("the copy has %s rows", got)
	}
	f.stateBackedUp(bucket)
	t.Log(f.told(append([]string{"backup", "list"}, bucket...)...), f.told("volumes", "-a", "db"),
		f.told("services", "info", "db"), f.told("events", "--all", "-n", "40"))
	after := files()
	for _, file := range before {
		if !slices.Contains(after, file) {
			t.Errorf("the restored cluster changed or removed %s", file)
		}
	}
	for _, file := range after {
		folder := filepath.Dir(file) + "/"
		if !slices.Contains(before, file) && slices.ContainsFunc(before, func(old string) bool { return strings.HasPrefix(old, folder) }) {
			t.Errorf("the restored cluster wrote %s among the original's backups", file)
		}
	}
}

// TestFaultRestoreFromS3KeepsSurvivingData loses only the data directory. The volumes are newer than their backups.
func TestFaultRestoreFromS3KeepsSurvivingData(t *testing.T) {
	url, _ := startS3(t)
	h := newServiceHost(t)
	h.must(h.home, "services", "create", "postgres", "db", "--plan", "tiny")
	h.must(h.home, "backup", "storage", "set", url, "--key-id", "tester", "--secret", "right")
	h.write(h.home, "key", h.must(h.home, "backup", "storage", "key"))
	bucket := []string{url, "--key-id", "tester", "--secret", "right", "--passphrase-file", "key"}
	h.deployShop()
	h.must(h.home, "services", "backup", "db")
	h.stateBackedUp(bucket)
	h.must(h.home, "exec", "-a", "shop", "web", "--", "sh", "-c", "echo newer >/data/index.html")
	h.sql("db", "create table newer as select 4711 n")

	h.signal(syscall.SIGTERM)
	h.must(h.home, "down", "--purge", "--yes", "--data", h.data)
	h.data += "-restored"
	h.must(h.home, slices.Concat([]string{"backup", "restore", "--data", h.data, "--wait-for-hosts", "0s"}, bucket)...)
	h.start()
	h.prints("4711", "services", "psql", "db", "--", "-Atc", "table newer")
	h.await("the app serves", time.Minute, func() string { return ask(h.client, "https://shop.localhost/", "newer") })
	h.prints("keeps the data", "events", "-a", "db")
	h.archivedUntil("db", time.Now().Add(-time.Minute))
}
