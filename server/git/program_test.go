package git

import (
	"os/exec"
	"syscall"
	"testing"
)

func TestGitCrashDiffersFromRefusal(t *testing.T) {
	for signal, want := range map[syscall.Signal]bool{syscall.SIGSEGV: true, syscall.SIGTERM: false} {
		cmd := exec.Command("sleep", "60")
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Process.Signal(signal); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Wait(); err == nil || crashed(cmd) != want {
			t.Errorf("%v: %v, crashed %t, want %t", signal, err, !want, want)
		}
	}
}
