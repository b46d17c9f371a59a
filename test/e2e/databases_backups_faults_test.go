//go:build e2e && faults

package e2e

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/internal/testutil/heldport"
)

// measured waits until a query finds a series of an app.
func (h *host) measured(query, app string) {
	h.t.Helper()
	h.prints(`"`+app+`"`, "metrics", query, "--since", "1m", "--json")
}

// startS3 runs versitygw with one bucket, and returns the bucket's URL and folder.
func startS3(t *testing.T) (url, folder string) {
	dir, address := t.TempDir(), heldport.Address(t)
	folder = filepath.Join(dir, "backups")
	cmd := exec.CommandContext(t.Context(), "../../bin/versitygw", "--port", address, "--access", "tester", "--secret",
		"right", "posix", dir)
	if err := errors.Join(os.Mkdir(folder, 0o755), cmd.Start()); err != nil {
		t.Fatalf("%v; scripts/host faults installs it", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	return "http://" + address + "/backups", folder
}

// TestFaultRestoreFromS3 restores a second between two runs of pgbench, when only the bucket and an old backup of the
// state are left.
func TestFaultRestoreFromS3(t *testing.T) {
	url, bucket := startS3(t)
	h := newServiceHost(t)
	h.must(h.home, "services", "create", "postgres", "db")
	h.fails("could not write an object", "backup", "storage", "set", url, "--key-id", "tester", "--secret", "wrong")
	h.must(h.home, "backup", "storage", "set", url, "--key-id", "tester", "--secret", "right")
	h.write(h.home, "pass", "correct horse battery\n")
	h.must(h.home, "backup", "create", "state.backup", "--passphrase-file", "pass")
	bench := func(args ...string) {
		h.must(h.home, append([]string{"exec", "-a", "db", "postgres", "--", "pgbench", "-U", "app", "-d", "app",
			"-n"}, args...)...)
	}
	rows := func(service string) (sums string) {
		for _, table := range []string{"accounts", "branches", "tellers", "history"} {
			sums += h.sql(service, "select count(*), md5(string_agg(t::text, ',' order by t::text)) from pgbench_"+
				table+" t") + " "
		}
		return sums
	}
	h.must(h.home, "services", "backup", "db")
	bench("-iq", "-s3")
	// Random bytes make a backup larger than one pack.
	h.sql("db", "create table noise as select sha512(n::text::bytea) from generate_series(1, 400000) n")
	bench("-c4", "-T11", "-R300")
	want, moment := rows("db"), nextSecond()
	bench("-c4", "-T1")
	h.sql("db", "alter database app set default_transaction_read_only = on")
	h.must(h.home, "services", "backup", "db")
	contains(t, "the rehearsal", h.told("services", "backup", "db", "--verify"), "in 5 tables")
	if large, _, _ := h.shell(bucket, "find . -name '*.pack' -size +2M"); large == "" {
		t.Error("the bucket has no backup of several packs")
	}
	contains(t, "the slowest queries", h.told("services", "queries", "db"), "UPDATE pgbench_accounts")
	h.measured(`paas_service_size_bytes > 1e6`, "db")

	h.shell(bucket, `truncate -s -1 "$(ls */*.pack | tail -1)"`)
	h.fails("checksum mismatch", "services", "backup", "db", "--verify")
	h.prints("failed its restore test", "alerts")
	h.prints("can be restored", "services", "backup", "db", "--verify", "--json") // the copy was replaced
	t.Log(h.told("services", "info", "db"))

	volumes := "docker volume ls -q --filter label=paas.cluster=" + h.cluster()
	h.signal(syscall.SIGTERM)
	h.must(h.home, "down", "--purge", "--yes", "--data", h.data)
	h.shell(h.home, volumes+" | xargs docker volume rm")
	h.data += "-restored"
	h.must(h.home, "backup", "restore", "state.backup", "--data", h.data, "--passphrase-file", "pass")
	h.start()
	t.Log(h.told("services", "restore", "db", "again", "--to", moment))
	if got := rows("again"); got != want {
		t.Errorf("restored %s, want %s", got, want)
	}
	t.Logf("rows and their sums: %s", want)

	local := heldport.Address(t)
	proxy := h.command(t.Context(), h.bin, "proxy", "again", strings.TrimPrefix(local, "127.0.0.1:")+":5432")
	proxy.Env = h.env()
	if err := proxy.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = proxy.Wait() })
	h.await("psql gets through the proxy", 30*time.Second, func() string {
		if _, errs, code := h.shell(h.home,
			"docker run --rm --network host postgres:17-trixie psql -c 'table pgbench_branches' postgresql://app:"+
				h.password("again")+"@"+local); code != 0 {
			return "it fails: " + errs
		}
		return ""
	})
}

// TestFaultVolumeCopies backs a volume up while a file of it grows, and restores, clones and moves it.
func TestFaultVolumeCopies(t *testing.T) {
	f := newFleet(t, plan{kind: "copies", servers: 1, agents: 1})
	f.loadImage("busybox")
	paas := func(args ...string) string {
		t.Helper()
		return f.told(append([]string{"-a", "blog"}, args...)...)
	}
	dir := t.TempDir()
	f.write(dir, "Dockerfile", "FROM busybox\n")
	f.write(dir, "Procfile", "worker: while sleep 0.01; do echo >>/data/a; echo >>/data/b; done\n")
	f.must(dir, "apps", "create", "blog")
	paas("deploy", dir)
	paas("volumes", "create", "data", "--node", "h2")
	paas("volumes", "attach", "data", "/data", "--process", "worker")
	paas("scale", "worker=1")
	sh := func(line string) string { t.Helper(); return paas("exec", "worker", "--", "sh", "-c", line) }
	sh("echo first >/data/note; head -c 30000000 /dev/urandom >/data/large")
	paas("volumes", "backup", "data", "--schedule", "on")
	f.prints(`"from"`, "volumes", "backups", "-a", "blog", "--json")
	contains(t, "the rehearsal", paas("volumes", "backup", "data", "--verify"), "5 files")
	sh("echo second >/data/note")
	t.Log(paas("volumes", "move", "data", "--node", "h1"))
	if on := f.healthy("blog", 1, time.Minute)[0].Node; on != "h1" {
		t.Errorf("the replica is on %s", on)
	}
	f.fails("never overwrites data", "volumes", "restore", "data", "data", "-a", "blog")
	for _, how := range []string{"restore", "clone"} {
		paas("volumes", how, "data", how)
		paas("volumes", "attach", how, "/"+how, "--process", "worker")
	}
	contains(t, "the notes", sh("cmp /data/large /restore/large && cat /restore/note /clone/note /data/note"),
		"first\nsecond\nsecond")
	sh("ahead=$(($(wc -l </restore/a) - $(wc -l </restore/b))); [ $ahead = 0 -o $ahead = 1 ]")
}
