package architecture

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

// fakeMake records its target. It fails, edits a file or interrupts the whole run if bin/ has a file that asks for that.
const fakeMake = `#!/bin/sh
echo "$1" >>bin/made
[ ! -e "bin/interrupt-$1" ] || kill -INT 0
[ ! -e "bin/edit-$1" ] || echo edited >file
[ ! -e "bin/fail-$1" ]
`

// nightlyClone is a repository that has only scripts/nightly.
type nightlyClone struct {
	t   *testing.T
	dir string
}

func newNightlyClone(t *testing.T) nightlyClone {
	if _, err := exec.LookPath("setsid"); err != nil {
		fixture.Missing(t, "needs setsid")
	}
	c := nightlyClone{t, t.TempDir()}
	fixture.AddFile(t, c.dir, "scripts/nightly", string(fixture.ReadFile(t, filepath.Join(moduleDir, "scripts/nightly"))))
	fixture.AddFile(t, c.dir, ".gitignore", "bin\n")
	fixture.AddFile(t, c.dir, "bin/make", fakeMake)
	fixture.Run(t, exec.Command("chmod", "+x", filepath.Join(c.dir, "bin/make"), filepath.Join(c.dir, "scripts/nightly")))
	fixture.Run(t, exec.Command("git", "-C", c.dir, "init", "-q"))
	fixture.Run(t, exec.Command("git", "-C", c.dir, "add", "--all"))
	return c
}

// run checks which targets a command line makes and whether it succeeds, and that its output has the lines, apart from their spacing.
func (c nightlyClone) run(args, wantMade string, wantSuccess bool, wantLines ...string) {
	c.t.Helper()
	fixture.AddFile(c.t, c.dir, "bin/made", "")
	// The script gets a process group of its own, and handles SIGINT even if this process ignores it.
	cmd := exec.Command("setsid", append([]string{"--wait", "env", "--default-signal=INT"}, strings.Fields(args)...)...)
	cmd.Dir, cmd.Env = c.dir, []string{"PATH=" + filepath.Join(c.dir, "bin") + ":" + os.Getenv("PATH")}
	out, err := cmd.CombinedOutput()
	if (err == nil) != wantSuccess {
		c.t.Errorf("%s: %v\n%s", args, err, out)
	}
	if made := strings.Join(strings.Fields(string(fixture.ReadFile(c.t, filepath.Join(c.dir, "bin/made")))), " "); made != wantMade {
		c.t.Errorf("%s: made %q, want %q", args, made, wantMade)
	}
	for _, want := range wantLines {
		if !strings.Contains(strings.Join(strings.Fields(string(out)), " "), want) {
			c.t.Errorf("%s: no %q in:\n%s", args, want, out)
		}
	}
}

func TestNightlyContinuesWithWhatHasNotPassedOnThisTree(t *testing.T) {
	const parts = "scripts/nightly model fuzz interop ansible"
	c := newNightlyClone(t)
	fixture.AddFile(t, c.dir, "bin/fail-fuzz", "")
	fixture.AddFile(t, c.dir, "bin/interrupt-interop", "")
	c.run(parts, "model fuzz interop", false, "model ok", "fuzz FAIL", "interop interrupted", "ansible not run")
	c.run("scripts/nightly --missing", "", true, "on this tree: unit properties simulation fuzz")

	for _, file := range []string{"bin/fail-fuzz", "bin/interrupt-interop"} {
		if err := os.Remove(filepath.Join(c.dir, file)); err != nil {
			t.Fatal(err)
		}
	}
	c.run(parts, "fuzz interop ansible", true, "model ok earlier", "fuzz ok")
	c.run(parts, "", true, "ansible ok earlier")

	fixture.AddFile(t, c.dir, "main.go", "package main\n")
	c.run(parts, "model fuzz interop ansible", true)
}

func TestNightlyRemembersOnlyWholePartsOfOneTree(t *testing.T) {
	c := newNightlyClone(t)
	c.run("SEEDS=1 scripts/nightly model", "model", true, "SEEDS is set", "model ok")
	c.run("scripts/nightly model", "model", true)

	fixture.AddFile(t, c.dir, "bin/edit-fuzz", "")
	c.run("scripts/nightly fuzz interop", "fuzz interop", false, "fuzz outdated", "interop ok")
	if err := os.Remove(filepath.Join(c.dir, "file")); err != nil {
		t.Fatal(err)
	}
	c.run("scripts/nightly --missing", "", true, "simulation fuzz", "delivery interop")
}
