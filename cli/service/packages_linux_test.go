package service

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"paas/internal/testutil/fixture"
)

// privateApt confines apt to a new directory, with a local repository that has the package "sample". In place of dpkg, a
// script writes its arguments to dpkg.log.
func privateApt(t *testing.T) (root string) {
	root = fixture.Dir(t, map[string]string{
		"repo/Packages": "Package: sample\nVersion: 1\nArchitecture: all\nFilename: ./sample.deb\nSize: 1\n" +
			fmt.Sprintf("SHA256: %x\n", sha256.Sum256([]byte("x"))),
		"repo/sample.deb": "x", "var/lib/dpkg/status": "", "var/log/apt/.keep": "",
		"etc/apt/apt.conf.d/.keep": "", "etc/apt/preferences.d/.keep": "",
		"var/lib/apt/lists/partial/.keep": "", "var/cache/apt/archives/partial/.keep": "",
	})
	fixture.AddFile(t, root, "etc/apt/sources.list", "deb [trusted=yes] file:"+root+"/repo ./\n")
	if err := os.WriteFile(root+"/dpkg", []byte("#!/bin/sh\necho \"$@\" >>\"$0.log\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	fixture.WriteFile(t, root+"/apt.conf", strings.ReplaceAll(`Dir "ROOT";
Dir::State::status "ROOT/var/lib/dpkg/status";
Dir::Bin::dpkg "ROOT/dpkg";
DPkg::Inhibit-Shutdown "false";
`, "ROOT", root))
	t.Setenv("APT_CONFIG", root+"/apt.conf")
	return root
}

func TestRealAptInstallsOnceItsLockIsFree(t *testing.T) {
	if _, err := exec.LookPath("apt-get"); err != nil {
		fixture.Missing(t, "apt-get is not installed")
	}
	for _, name := range []string{"/var/lib/apt/lists/lock", "/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock", "/var/cache/apt/archives/lock"} {
		root := privateApt(t)
		synctest.Test(t, func(t *testing.T) {
			m, refusals := newMachine(t), 0
			lock, err := os.Create(root + name)
			m.must(err)
			defer lock.Close()
			m.must(syscall.FcntlFlock(lock.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}))
			m.Run = func(ctx context.Context, args ...string) (string, error) {
				out, err := Run(ctx, args...)
				if err != nil {
					t.Log(err)
					refusals++
					if refusals >= 2 {
						m.must(lock.Close())
					}
				}
				return out, err
			}
			m.must(m.installWithApt(t.Context(), []string{"sample"}))
			calls := string(fixture.ReadFile(t, root+"/dpkg.log"))
			if refusals != 2 || strings.Count(m.notes.String(), "wait up to") != 1 || !strings.Contains(calls, "sample.deb") {
				t.Errorf("%s: %d refusals, notes %q, calls of dpkg:\n%s", name, refusals, &m.notes, calls)
			}
		})
	}
}
