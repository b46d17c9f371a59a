package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"paas/cli/clitest"
	"paas/cli/command"
	"paas/identity/identitytest"
)

// Each process has accepted its flags, and waits for a Docker Engine that does not respond.
func TestSecretFlagsLeaveTheProcessList(t *testing.T) {
	token := clitest.JoinString(identitytest.Authority(t, "test")).Reveal()
	for _, args := range [][]string{{"agent", "--join", token}, {"server", "--join=" + token},
		{"server", "--restore", "https://bucket.invalid/backups", "--key-id", "id", "--secret", token}} {
		waiting := make(chan struct{})
		engine := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			select {
			case waiting <- struct{}{}:
				<-r.Context().Done()
			case <-r.Context().Done():
			}
		}))
		t.Cleanup(engine.Close)
		var output strings.Builder
		node := exec.CommandContext(t.Context(), "paas", append(args, "--data", t.TempDir(), "--advertise", "192.0.2.20",
			"--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--https", "127.0.0.1:0")...)
		node.Env, node.Stderr = append(os.Environ(), "DOCKER_HOST=tcp://"+engine.Listener.Addr().String()), &output
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
		exited := make(chan error, 1)
		go func() { exited <- node.Wait() }()
		select {
		case err := <-exited:
			t.Fatalf("%s: %v\n%s", args[0], err, &output)
		case <-waiting:
		}
		listed, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", node.Process.Pid))
		want := strings.ReplaceAll(strings.Join(node.Args, "\x00"), token, strings.Repeat("x", len(token))) + "\x00"
		if err != nil || string(listed) != want {
			t.Errorf("the process list has %q, %v", listed, err)
		}
		_ = node.Process.Kill()
		<-exited
	}
}

func TestAnUpgradeRestartsANodeWithoutItsSecretFlags(t *testing.T) {
	got := command.WithoutSecretFlags(strings.Fields("paas server --join T --zone a --secret=S --no-apps"))
	if !slices.Equal(got, strings.Fields("paas server --zone a --no-apps")) {
		t.Errorf("got %q", got)
	}
}
