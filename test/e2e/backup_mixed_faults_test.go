//go:build e2e && faults

package e2e

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestFaultBackupsOfAMixedCluster makes a backup with this version while a server of the last release remains. That release
// restores it. Packs begin when all servers are upgraded.
func TestFaultBackupsOfAMixedCluster(t *testing.T) {
	released := releasedProgram(t, fourthRelease)
	f := newFleet(t, plan{kind: "mixed", servers: 3, program: released})
	f.loadImage("busybox")
	f.deployWorker("blog")
	f.attachData("blog", "h1")
	restart := func(program string, members ...*member) {
		for _, m := range members {
			m.end(syscall.SIGTERM)
			m.program = program
			m.shell(`: >"$1"`, m.log)
			m.start()
			f.await(m.name+" is back", time.Minute, func() string { return lacks(m.said(), "session started") })
			f.allUp(time.Minute)
		}
	}
	backUp := func(text string) (files, moment string) {
		f.workerPrints("blog", "echo "+text+" | tee /data/f", text)
		f.must(f.home, "volumes", "backup", "data", "-a", "blog")
		return f.members[2].shell(`ls -R "$1"/backups`, f.members[2].data()), nextSecond()
	}
	restores := func(name, moment, want string) {
		f.must(f.home, "volumes", "restore", "data", name, "--to", moment, "--node", "h1", "-a", "blog")
		f.must(f.home, "volumes", "attach", name, "/"+name, "--process", "worker", "-a", "blog")
		f.workerPrints("blog", "cat /"+name+"/f", want)
	}

	restart(f.bin, f.members[:2]...)
	for f.leader() == f.members[2] {
		restart(released, f.members[2])
	}
	files, mixed := backUp("mixed")
	if strings.Contains(files, ".pack") || strings.Contains(files, ".manifest") || !strings.Contains(files, "_full_") {
		t.Errorf("the released server has these files:\n%s", files)
	}
	restart(released, f.members[:2]...)
	restores("first", mixed, "mixed")

	restart(f.bin, f.members...)
	f.awaitFeatureLevel()
	files, upgraded := backUp("upgraded")
	contains(t, "the files after the upgrade", files, ".pack", ".manifest")
	restores("second", mixed, "mixed")
	restores("third", upgraded, "upgraded")
}
