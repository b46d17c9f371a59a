//go:build e2e && faults

package e2e

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/cluster"
)

// TestFaultTasksOfTheReleasedVersion upgrades a server during a task, and then uses it with both CLIs.
func TestFaultTasksOfTheReleasedVersion(t *testing.T) {
	h := placeHost(t)
	current, released, id := h.bin, releasedProgram(t, fourthRelease), "none"
	t.Cleanup(func() {
		h.shell(h.home, "docker volume ls -q --filter label=paas.cluster="+id+" | xargs -r docker volume rm")
	})
	t.Cleanup(h.purge)
	h.bin = released
	h.start()
	id = h.cluster()
	dir := h.writeSlowShop()
	wantExit := func(want int, text, program string, args ...string) {
		t.Helper()
		if out, errs, code := h.run(dir, "", program, args...); code != want || !strings.Contains(out+errs, text) {
			t.Fatalf("paas %v exits with %d, want %d and %q:\n%s%s", args, code, want, text, out, errs)
		}
	}
	wantExit(0, "project shop is applied", current, "apply", "--yes")
	h.backUpNote()
	wantExit(0, "contains a copy", current, "volumes", "clone", "data", "copy", "-a", "shop-web")

	h.signalAt("Running migrate", syscall.SIGKILL, dir, released, "projects", "clone", "shop", "staging", "--copy-data", "--yes")
	wantExit(0, "running", current, "tasks")
	h.signal(syscall.SIGKILL)
	h.bin = current
	h.start()
	wantExit(0, "Continuing after a restart", current, "tasks", "watch", string(h.wantLatestTask(cluster.TaskSucceeded).ID))
	h.serves("https://shop-staging-web.localhost/note", "saved")

	for _, program := range []string{released, current} {
		if code := h.signalAt("Starting the restore", syscall.SIGINT, dir, program, restoreNote()...); code != 130 {
			t.Errorf("Ctrl-C exits with %d", code)
		}
		h.wantLatestTask(cluster.TaskCancelled)
		h.await("the data is unchanged", time.Minute, func() string { return ask(h.client, "https://shop-web.localhost/note", "changed") })
	}
	wantExit(0, "its old data is kept", released, restoreNote()...)
	h.serves("https://shop-web.localhost/note", "saved")
	wantExit(0, `"kind":"done"`, released, "volumes", "restore", "data", "earlier", "-a", "shop-web", "--progress", "json")
	wantExit(3, "missing", released, "volumes", "clone", "missing", "other", "-a", "shop-web")
	wantExit(5, "never overwrites", released, "volumes", "clone", "data", "copy", "-a", "shop-web")

	h.write(dir, "Dockerfile", pageDockerfile("two"))
	wantExit(0, "project shop is applied", released, "apply", "--yes")
	wantExit(0, "is live", released, "promote", "shop-web", "shop-staging-web")
	wantExit(0, "", released, "projects", "clone", "shop", "test", "--yes")
	wantExit(0, "is ready", released, "databases", "create", "postgres", "db")
	wantExit(0, "", released, "databases", "backup", "db")
	wantExit(0, "is ready", released, "databases", "restore", "db", "db2")
	wantExit(0, "", released, "apps", "create", "blog", "--no-remote")
	wantExit(0, "", released, "link", "blog", "db")
	wantExit(0, "is live", released, "deploy", "-a", "blog")
	wantExit(0, "the rehearsal passed", released, "deploy", "-a", "blog", "--rehearse")
	h.write(dir, "Dockerfile", "FROM busybox:latest\nRUN false\n")
	wantExit(9, "", released, "deploy", "-a", "blog", "--rehearse")
	t.Log(h.must(dir, "tasks"))
}
