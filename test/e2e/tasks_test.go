//go:build e2e

package e2e

import (
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// slowShop is a project whose second service is built only after the first has run for some seconds.
const slowShop = `name: shop
services:
  migrate: {image: "busybox:latest", command: sleep 3}
  web:
    build: .
    ports: ["3000"]
    volumes: ["data:/data"]
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {data: {}}
`

// signalAt runs a CLI until it has printed cue, sends it a signal, and returns its exit code.
func (h *host) signalAt(cue string, signal syscall.Signal, dir, program string, args ...string) int {
	h.t.Helper()
	cmd, output := exec.CommandContext(h.t.Context(), program, args...), &fixture.Log{}
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, h.env(), output, output
	if err := cmd.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.await("the CLI prints "+cue, time.Minute, func() string {
		if strings.Contains(output.String(), cue) {
			return ""
		}
		return "it has printed: " + output.String()
	})
	if err := cmd.Process.Signal(signal); err != nil {
		h.t.Fatal(err)
	}
	_ = cmd.Wait() // the exit code is the result
	h.t.Logf("paas %s\n%s", strings.Join(args, " "), output)
	return cmd.ProcessState.ExitCode()
}

// wantLatestTask waits for the latest task, and requires its state.
func (h *host) wantLatestTask(want cluster.TaskState) (task api.TaskInfo) {
	h.t.Helper()
	h.awaitTrue("the task ends", 2*time.Minute, func() bool {
		var all []api.TaskInfo
		h.into(&all, h.home, "tasks")
		task = all[len(all)-1]
		return task.State != cluster.TaskRunning
	})
	if task.State != want {
		h.t.Fatalf("the task has %s, want %s: %v", task.State, want, task.Error)
	}
	return task
}

// writeSlowShop returns a directory with slowShop, whose web service takes 2 s to stop.
func (h *host) writeSlowShop() string {
	dir := h.t.TempDir()
	h.write(dir, "compose.yaml", slowShop)
	h.write(dir, "Dockerfile", strings.Replace(pageDockerfile("one"), "trap exit", "trap 'sleep 2; exit'", 1))
	return dir
}

// backUpNote leaves shop-web with the note "changed", and "saved" in its backup.
func (h *host) backUpNote() {
	h.must(h.home, "exec", "-a", "shop-web", "web.1", "--", "sh", "-c", "echo saved > /data/note")
	h.must(h.home, "volumes", "backup", "data", "-a", "shop-web")
	h.must(h.home, "exec", "-a", "shop-web", "web.1", "--", "sh", "-c", "echo changed > /data/note")
}

func restoreNote() []string {
	return []string{"volumes", "restore", "data", "--in-place", "--yes", "-a", "shop-web"}
}

func TestAnApplyAndARestoreFinishWithoutTheirCLI(t *testing.T) {
	t.Parallel()
	h := newServiceHost(t)
	dir := h.writeSlowShop()
	h.signalAt("Preparing shop", syscall.SIGKILL, dir, h.bin, "apply", "--yes")
	h.wantLatestTask(cluster.TaskSucceeded)
	h.serves("https://shop-web.localhost/", "one")

	h.backUpNote()
	h.signalAt("Starting the restore", syscall.SIGKILL, dir, h.bin, restoreNote()...)
	restore := h.wantLatestTask(cluster.TaskSucceeded)
	h.serves("https://shop-web.localhost/note", "saved")

	list := h.must(dir, "tasks")
	t.Log(list)
	contains(t, "paas tasks", list, "apply project shop", "project shop is applied", "restore volume data of shop-web in place")
	contains(t, "paas tasks watch", h.must(dir, "tasks", "watch", string(restore.ID)), "its old data is kept")

	h.write(dir, "compose.yaml", strings.Replace(slowShop, "sleep 3", "sleep 600", 1))
	h.signalAt("Preparing shop", syscall.SIGKILL, dir, h.bin, "apply", "--yes")
	var all []api.TaskInfo
	h.into(&all, h.home, "tasks")
	h.must(dir, "tasks", "cancel", string(all[len(all)-1].ID))
	h.wantLatestTask(cluster.TaskCancelled)
	h.serves("https://shop-web.localhost/note", "saved")
}
