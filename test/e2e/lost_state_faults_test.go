//go:build e2e && faults

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// refusesToStart starts m, and expects it to exit with a message.
func (m *member) refusesToStart(want ...string) {
	m.f.t.Helper()
	logged := len(m.said())
	m.start()
	m.f.awaitTrue(m.name+" exits", time.Minute, func() bool { return !m.running() })
	m.wanted = false
	contains(m.f.t, "the refusal", m.said()[logged:], want...)
	m.f.t.Log(m.said()[logged:])
}

// TestFaultLostStateDestroysNothing starts the only server without its Raft log, and without its disk.
func TestFaultLostStateDestroysNothing(t *testing.T) {
	f := newFleet(t, plan{kind: "nostate", servers: 1})
	m := f.members[0]
	f.deployProbe("shop", 1)
	var status struct{ ID string }
	f.into(&status, f.home, "status", "--json")
	before := f.allContainers("shop")

	m.end(syscall.SIGTERM)
	m.shell(`mv "$1/raft" "$1.raft"`, m.data())
	m.refusesToStart("is missing", "--restore")
	m.shell(`mv -T "$1.raft" "$1/raft"; mv "$1" "$1.disk"; mkdir "$1"`, m.data())
	m.refusesToStart("mount it", "--ignore-cluster "+status.ID)
	m.shell(`rmdir "$1"; mv "$1.disk" "$1"`, m.data())
	m.start()
	f.allUp(time.Minute)
	f.must(f.home, "git", "clone", "shop", "again")
	if _, err := os.Stat(f.home + "/again/Dockerfile"); err != nil || !slices.Equal(before, f.allContainers("shop")) {
		t.Errorf("the repository or a replica is gone: %v", err)
	}

	m.loseDataDirectory()
	m.start("--ignore-cluster", status.ID)
	f.awaitTrue("a new cluster on request", time.Minute, func() bool {
		return strings.Count(m.said(), `msg="cluster created"`) == 2
	})
}

// TestFaultInstallRestoresALostServer rebuilds the only server at another address, over SSH.
func TestFaultInstallRestoresALostServer(t *testing.T) {
	f := newFleet(t, plan{kind: "reinstall", servers: 1})
	s3, _ := f.startS3Outside()
	dir := f.deployProbe("shop", 1)
	f.must(f.home, "settings", "set", "build-time=33m")
	f.must(f.home, "backup", "storage", "set", s3+"/backups", "--key-id", "tester", "--secret", "right")
	f.write(f.home, "key", f.must(f.home, "backup", "storage", "key"))
	bucket := []string{s3 + "/backups", "--key-id", "tester", "--secret", "right", "--passphrase-file", f.home + "/key"}
	f.prints("verified", append([]string{"backup", "verify"}, bucket...)...)

	keys := t.TempDir()
	for _, key := range []string{"host", "client"} {
		f.bed.must(t, "exec", "0", "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(keys, key))
	}
	f.write(keys, "config", fmt.Sprintf("IdentityFile %[1]s/client\nUserKnownHostsFile %[1]s/known\nStrictHostKeyChecking accept-new\n", keys))
	systemctl, err := filepath.Abs("testdata/systemctl")
	if err != nil {
		t.Fatal(err)
	}
	f.spare.shell(managedHostSetup, keys, systemctl)
	install := append([]string{"install", "root@" + f.spare.addr, "--ssh-config", keys + "/config", "--restore"}, bucket...)
	f.fails("is still running", install...)
	f.members[0].powerOff()
	t.Log(f.told(install...))

	entry := f.through(f.spare)
	f.await("the app is back", 2*time.Minute, func() string {
		if code, body := entry.get("https://shop.localhost/"); code != 200 {
			return fmt.Sprint(code, " ", body)
		}
		return ""
	})
	contains(t, "the settings, by the old context", f.via(f.members[0]).must(f.home, "settings"), "33m")
	f.must(dir, "git", "remote")
	f.write(dir, "note", "after the restore")
	f.commit(dir, "After the restore")
	f.push(dir)
}
