//go:build interop

package interop

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paas/internal/testutil/await"
	"paas/server/control/outgoing"
)

// loopback is the guard of an owner's destinations, which may be on this host.
var loopback = outgoing.Guard{Inside: true}

// installed returns a path in the directory that "scripts/host interop" prints.
func installed(t *testing.T, name string) string {
	t.Helper()
	dir := os.Getenv("PAAS_INTEROP_DIR")
	if dir == "" {
		t.Fatal("PAAS_INTEROP_DIR is not set: run make interop")
	}
	return filepath.Join(dir, name)
}

// program returns a command that finds the unpacked libraries.
func program(t *testing.T, name string, args ...string) *exec.Cmd {
	libraries, _ := filepath.Glob(installed(t, "usr/lib/*-linux-gnu")) // the pattern is valid
	cmd := exec.Command(installed(t, name), args...)
	cmd.Env = []string{"HOME=" + t.TempDir(), "PATH=/usr/bin:/bin",
		"LD_LIBRARY_PATH=" + strings.Join(append(libraries, installed(t, "usr/lib/postfix")), ":")}
	return cmd
}

// start runs a server until stop is called or the test ends, and waits until it listens at address.
func start(t *testing.T, cmd *exec.Cmd, address string) (stop func()) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	stop = func() {
		if cmd.ProcessState == nil {
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
			_ = cmd.Wait() // it reports the signal
		}
	}
	t.Cleanup(func() {
		stop()
		_ = log.Close()
		if t.Failed() {
			t.Logf("%s wrote:\n%s", filepath.Base(cmd.Path), readFile(log.Name()))
		}
	})
	await.True(t, filepath.Base(cmd.Path)+" listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return stop
}

// readFile returns "" for a file that does not exist yet.
func readFile(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

// get reports whether url responds with 200, and decodes the body into out unless that is nil.
func get(url string, out any) bool {
	resp, err := http.Get(url)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK && (out == nil || json.NewDecoder(resp.Body).Decode(out) == nil)
}

func portOf(address string) string { return address[strings.LastIndex(address, ":")+1:] }

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}
