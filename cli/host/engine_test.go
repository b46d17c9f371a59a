package host

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/docker/docker/client"

	"paas/cli/command"
	"paas/cli/display"
)

// TestDockerHostIsNamed: who named another engine is not only told to install one.
func TestDockerHostIsNamed(t *testing.T) {
	host := "unix://" + filepath.Join(t.TempDir(), "nothing.sock")
	t.Setenv(client.EnvOverrideHost, host)
	_, err := CheckEngine(t.Context())
	if err == nil || !strings.Contains(display.AsError(err).Hint, "DOCKER_HOST is "+host) {
		t.Errorf("got %v, hint %q", err, display.AsError(err).Hint)
	}
}

// Containers keep running while Docker hangs or, with live-restore, restarts. The host's router has to serve them.
func TestServerStartsAgainWithoutItsEngine(t *testing.T) {
	for name, c := range map[string]struct {
		engine http.HandlerFunc // nil if there is no socket
		starts bool
	}{
		"stopped":  {nil, true},
		"frozen":   {func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, true},
		"exiting":  {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, true},
		"refusing": {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }, false},
		"too old":  {func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"ApiVersion":"1.30"}`) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			socket := filepath.Join(dir, "s")
			t.Setenv(client.EnvOverrideHost, "unix://"+socket)
			if c.engine != nil {
				listener, err := net.Listen("unix", socket)
				if err != nil {
					t.Fatal(err)
				}
				engine := &httptest.Server{Listener: listener, Config: &http.Server{Handler: c.engine}}
				engine.Start()
				defer engine.Close()
			}
			var said bytes.Buffer
			none := func(string) string { return "" }
			in := &command.Invocation{Program: &command.Program{Env: none, Out: display.NewOutput(io.Discard, &said, none)}}
			start := func() error {
				if name != "frozen" {
					return engineFor(t.Context(), in, dir)
				}
				ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
				defer cancel()
				return engineFor(ctx, in, dir)
			}
			if err := start(); err == nil || said.Len() > 0 {
				t.Errorf("the first start needs an engine: got %v, said %q", err, &said)
			}
			if err := (&command.UpRecord{}).Write(dir); err != nil {
				t.Fatal(err)
			}
			err := start()
			if c.starts != (err == nil) || c.starts != strings.Contains(said.String(), "running apps are still served") {
				t.Errorf("got %v, said %q", err, &said)
			}
		})
	}
}

func TestDoctorDiagnosesDocker(t *testing.T) {
	good := engineFacts{Socket: "/var/run/docker.sock", Version: "24.0.1", API: "1.43", LeastAPI: "1.12"}
	for name, c := range map[string]struct {
		change    func(*engineFacts)
		says, why string
		do        string
	}{
		"missing": {func(f *engineFacts) { f.Dial = fs.ErrNotExist }, "is not installed", "neither dockerd", "apt-get install docker.io"},
		"stopped": {func(f *engineFacts) { f.Dial, f.Installed = fs.ErrNotExist, true }, "is not running",
			"/var/run/docker.sock", "systemctl start docker"},
		"crashed": {func(f *engineFacts) { f.Dial = syscall.ECONNREFUSED }, "is not running", "refused", "journalctl -u docker"},
		"hung":    {func(f *engineFacts) { f.Ask = context.DeadlineExceeded }, "is not responding", "deadline", "systemctl restart docker"},
		"permission": {func(f *engineFacts) { f.Dial = fs.ErrPermission }, "no permission to use Docker",
			"permission denied on /var/run/docker.sock",
			"usermod -aG docker $USER"},
		"joined": {func(f *engineFacts) { f.Dial, f.Joined = fs.ErrPermission, true },
			"no permission to use Docker yet", "after this session started", "newgrp docker"},
		"old": {func(f *engineFacts) { f.Version, f.API = "18.09.1", "1.39" }, "18.09.1 is too old",
			"its API version is 1.39; paas requires 1.40", "upgrade it"},
		"new": {func(f *engineFacts) { f.Version, f.LeastAPI = "99.0.0", "1.99" }, "99.0.0 is too new",
			"minimum API version is 1.99", "upgrade paas"},
		"rootless": {func(f *engineFacts) { f.Rootless = true }, "rootless Docker is not supported", "cannot reach", "docker context use default"},
		"another":  {func(f *engineFacts) { f.Host, f.Dial = "unix:///x.sock", fs.ErrNotExist }, "socket not found", "", "DOCKER_HOST is unix:///x.sock"},
		"context": {func(f *engineFacts) { f.Host, f.Context, f.Dial = "unix:///x.sock", "mine", fs.ErrNotExist }, "socket not found", "",
			"the docker context mine points to unix:///x.sock"},
	} {
		f := good
		c.change(&f)
		err := judgeEngine(f)
		if err == nil {
			t.Errorf("%s: nothing is wrong", name)
			continue
		}
		e := display.AsError(err)
		if !strings.Contains(strings.ToUpper(e.Message), strings.ToUpper(c.says)) || !strings.Contains(e.Reason, c.why) ||
			!strings.Contains(e.Hint, c.do) {
			t.Errorf("%s: got %q, %q, %q", name, e.Message, e.Reason, e.Hint)
		}
	}
	if err := judgeEngine(good); err != nil {
		t.Error(err)
	}
	if err := judgeEngine(engineFacts{Version: "dev", API: "", LeastAPI: ""}); err != nil {
		t.Errorf("an engine that does not say its API: %v", err)
	}
}

// TestDoctorQueriesTheEngineDirectly: the facts come from a socket and HTTP, here of
// engines that are older than any.
func TestDoctorQueriesTheEngineDirectly(t *testing.T) {
	at := filepath.Join(t.TempDir(), "d.sock")
	l, err := net.Listen("unix", at)
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Api-Version", "1.30")
		_, _ = io.WriteString(w, `{"Version":"17.06.0","ApiVersion":"1.30","MinAPIVersion":"1.12"}`)
	}))
	_ = srv.Listener.Close() // ours instead
	srv.Listener = l
	srv.Start()
	defer srv.Close()
	t.Setenv("DOCKER_HOST", "unix://"+at)
	if version, err := CheckEngine(t.Context()); version != "17.06.0" || err == nil || !strings.Contains(err.Error(), "too old") {
		t.Errorf("got %q, %v", version, err)
	}
	f := askEngine(t.Context())
	if f.Socket != at || f.Dial != nil || f.Ask != nil || f.API != "1.30" || f.LeastAPI != "1.12" {
		t.Errorf("got %+v", f)
	}
}

// What a rootless engine says of itself is in its /info alone.
func TestARootlessEngineIsRefused(t *testing.T) {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.47")
		if strings.HasSuffix(r.URL.Path, "/info") {
			_, _ = io.WriteString(w, `{"SecurityOptions":["name=seccomp,profile=builtin","name=rootless","name=cgroupns"]}`)
			return
		}
		_, _ = io.WriteString(w, `{"Version":"27.5.1","ApiVersion":"1.47","MinAPIVersion":"1.24"}`)
	}))
	defer srv.Close()
	t.Setenv("DOCKER_HOST", "tcp://"+srv.Listener.Addr().String())
	if _, err := CheckEngine(t.Context()); err == nil || !strings.Contains(err.Error(), "rootless") {
		t.Errorf("got %v", err)
	}
}
