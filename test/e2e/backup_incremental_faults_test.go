//go:build e2e && faults

package e2e

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fakes3"
)

// useMemoryBucket sets a bucket, and returns its URL with the flags that read it.
func (h *host) useMemoryBucket() []string {
	web := httptest.NewServer(&fakes3.Server{Objects: map[string][]byte{}})
	h.t.Cleanup(web.Close)
	bucket := []string{web.URL + "/backups", "--key-id", "tester", "--secret", "right", "--region", "here"}
	h.must(h.home, append([]string{"backup", "storage", "set"}, bucket...)...)
	h.write(h.home, "key", h.must(h.home, "backup", "storage", "key"))
	return append(bucket, "--passphrase-file", "key")
}

func (h *host) extract(bucket []string, name, path string) {
	h.t.Helper()
	h.stateBackedUp(bucket)
	h.t.Log(h.told(append([]string{"backup", "extract", bucket[0], name, path}, bucket[1:]...)...))
}

func TestFaultBackupLargerThanTheDisk(t *testing.T) {
	id, outside := "none", placeHost(t)
	t.Cleanup(func() {
		outside.shell(outside.home, "docker volume ls -q --filter label=paas.cluster="+id+" | xargs -r docker volume rm")
	})
	h := hostOn(newLoopDisk(t, 300, 20000))
	id = h.cluster()
	dir := h.repo("static")
	h.write(dir, "Dockerfile", "FROM busybox\n")
	h.write(dir, "Procfile", "web: httpd -f -p $PORT -h /data\n")
	h.commit(dir, "Serve a volume")
	h.must(dir, "apps", "create", "files")
	h.must(dir, "volumes", "create", "data")
	h.must(dir, "volumes", "attach", "data", "/data")
	h.push(dir)
	inApp := func(line string) string { return h.must(dir, "exec", "web.1", "--", "sh", "-c", line) }
	want := inApp("head -c 400000000 /dev/urandom >/data/large; md5sum </data/large")
	h.fails("disk has only", "volumes", "backup", "data", "-a", "files")

	bucket := h.useMemoryBucket()
	t.Log(h.told("volumes", "backup", "data", "-a", "files"))
	contains(t, "the next backup", h.told("volumes", "backup", "data", "-a", "files"), "KiB of new data")
	contains(t, "the restore test", h.told("volumes", "backup", "data", "--verify", "-a", "files"), "were read from the bucket are intact")
	h.extract(bucket, "files/data", "data.tar")
	extracted, _, _ := h.shell(h.home, "tar -xOf data.tar large | md5sum")
	h.equal("the extracted file", extracted, want)
	inApp("rm /data/large")
	t.Log(h.told("volumes", "restore", "data", "--in-place", "--yes", "-a", "files"))
	h.equal("the restored file", inApp("md5sum </data/large"), want)
}

func TestFaultExtractedPostgresStartsWithoutPaas(t *testing.T) {
	h := newServiceHost(t)
	bucket := h.useMemoryBucket()
	h.must(h.home, "databases", "create", "postgres", "db")
	h.must(h.home, "databases", "backup", "db")
	// An archive recovery begins a new timeline, as a failover does.
	h.inService("db", "", `cd "$(dirname "$(find /var/lib/postgresql -name postgresql.auto.conf)")"
		echo "restore_command = 'false'" >>postgresql.auto.conf; install -o postgres /dev/null recovery.signal`)
	h.must(h.home, "restart", "-a", "db")
	h.prints("00000002", "databases", "console", "db", "--", "-Atc", "select left(pg_walfile_name(pg_current_wal_lsn()), 8)")
	h.sql("db", "create table notes as select n from generate_series(1, 400000) n") // only the WAL has it, in several segments
	h.archivedUntil("db", time.Now())
	h.extract(bucket, "db", "pgdata")
	label, _, _ := h.shell(h.home, "cat pgdata/backup_label")
	contains(t, "the full backup", label, "START TIMELINE: 1")
	out, errs, _ := h.shell(h.home, `tar -c pgdata | docker run --rm -i --network none -u postgres -w /tmp --entrypoint sh postgres:17-trixie -ec '
		tar -x; pg_ctl -D pgdata start >&2; until pg_isready -q; do pg_ctl -D pgdata status >/dev/null; sleep 0.2; done
		psql -d app -Atc "select count(*) from notes"'`)
	if strings.TrimSpace(out) != "400000" {
		t.Errorf("Postgres printed %s%s", out, errs)
	}
}

func TestFaultDumpsThatExceedTheDiskAreSentInParts(t *testing.T) {
	for _, kind := range []string{"mariadb", "mysql"} {
		t.Run(kind, func(t *testing.T) {
			h := newServiceHost(t)
			bucket := h.useMemoryBucket()
			h.must(h.home, "databases", "create", kind, "db")
			h.mariaSQL("db", "create table notes (id serial, body longtext); insert into notes (body) values (repeat('ab', 300000));"+
				strings.Repeat("insert into notes (body) select body from notes;", 7))
			h.inService("db", "", "truncate -s 8T /var/lib/mysql/data/sparse")
			h.must(h.home, "databases", "backup", "db")
			h.extract(bucket, "db", "files")
			end, _, _ := h.shell(h.home, "tail -1 files/dump.sql; ls files")
			contains(t, "the extracted dump", end, "Dump completed", "binlog.")
			h.must(h.home, "databases", "restore", "db", "again")
			h.equal("the restored rows", h.mariaSQL("again", "select sum(length(body)) from notes"), "76800000")
		})
	}
}
