package pause

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

// The Docker tests of the agent run the program of this machine's architecture.
func TestProgramsSleepUnderEmulation(t *testing.T) {
	for arch, c := range map[string]struct{ emulator, call string }{
		"amd64": {"qemu-x86_64-static", "pause("}, "arm64": {"qemu-aarch64-static", "ppoll("},
	} {
		if _, err := exec.LookPath(c.emulator); err != nil {
			fixture.Missing(t, "needs qemu-user-static")
		}
		file := filepath.Join(t.TempDir(), "pause")
		program, err := Program(arch)
		if err == nil {
			err = os.WriteFile(file, program, 0o700)
		}
		cmd := exec.CommandContext(t.Context(), c.emulator, "-strace", "-D", file+".log", file)
		if err == nil {
			err = cmd.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = cmd.Wait() })
		await.True(t, arch+" waits in its first system call", func() bool {
			log, _ := os.ReadFile(file + ".log")
			return bytes.Count(log, []byte(c.call)) == 1 && !bytes.Contains(log, []byte(" = "))
		})
	}
}
