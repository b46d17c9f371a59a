package host

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"paas/cli/clitest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/server"
)

func TestEveryDataDirectoryHasItsOwnContext(t *testing.T) {
	top := t.TempDir()
	files := command.Settings{Dir: filepath.Join(top, "home")}
	clone, usual := clitest.DataDir(t, filepath.Join(top, "clone")), clitest.DataDir(t, filepath.Join(top, "usual"))
	for _, step := range []struct{ dir, server, name, before string }{
		{clone, "https://127.0.0.1:1", "dev", ""},
		{usual, "https://127.0.0.1:2", "dev-2", "dev"},
		{clone, "https://127.0.0.1:3", "dev", "dev-2"}, // again, on another port
		{clone, "https://127.0.0.1:3", "dev", ""},
	} {
		at := &command.Target{Server: step.server, Data: step.dir, Token: "paas_x", CA: "CA of " + step.dir}
		before, err := claimContext(files, at)
		if err != nil || at.Name != step.name || before != step.before {
			t.Fatalf("%s: context %q before %q, want %q before %q; %v", step.dir, at.Name, before, step.name, step.before, err)
		}
		if now, err := files.Lookup(""); err != nil || now.Name != step.name || now.Server != step.server || now.CA != at.CA {
			t.Fatalf("%s: the current context is %+v, %v", step.dir, now, err)
		}
	}
	if other, err := files.Lookup("dev-2"); err != nil || other.Server != "https://127.0.0.1:2" {
		t.Fatalf("the other cluster's context: %+v, %v", other, err)
	}
}

func TestUpKeepsAUsersOwnContext(t *testing.T) {
	top := t.TempDir()
	files := command.Settings{Dir: filepath.Join(top, "home")}
	dir := clitest.DataDir(t, filepath.Join(top, "data"))
	if err := files.Put(&command.Target{Name: "dev", Server: "https://dev.example.com:7443"}, command.MakeCurrent); err != nil {
		t.Fatal(err)
	}
	at := &command.Target{Server: "https://127.0.0.1:1", Data: dir}
	if before, err := claimContext(files, at); err != nil || at.Name != "dev-2" || before != "dev" {
		t.Fatalf("context %q before %q, %v", at.Name, before, err)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	next := &command.Target{Server: "https://127.0.0.1:2", Data: clitest.DataDir(t, filepath.Join(top, "next"))}
	if _, err := claimContext(files, next); err != nil || next.Name != "dev-2" {
		t.Fatalf("the name of a state that is gone is not free: %q, %v", next.Name, err)
	}
}

func TestUpOnARunningClusterRewritesItsContext(t *testing.T) {
	top := t.TempDir()
	dir := filepath.Join(top, "data")
	s := startServer(t, dir)
	files := command.Settings{Dir: filepath.Join(top, "home")}
	r := &command.UpRecord{Data: dir, Listen: s.Addr().String(), Context: "dev", PID: os.Getpid(),
		Began: command.ProcessStart(os.Getpid()), Ready: true}
	if err := errors.Join(r.Write(dir), (&host{server: s}).writeContext(t.Context(), files, r)); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(accessFile(dir)); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("what the next one needs: %v, %v", info, err)
	}
	token := mustLookup(r, t, files).Token
	if err := errors.Join(files.Drop("dev"),
		files.Put(&command.Target{Name: "prod", Server: "https://prod.example.com:7443"}, command.MakeCurrent)); err != nil {
		t.Fatal(err)
	}
	out, errs := &bytes.Buffer{}, &bytes.Buffer{}
	env := func(k string) string { return map[string]string{"PAAS_HOME": files.Dir, "LANG": "C.UTF-8"}[k] }
	in := &command.Invocation{Program: &command.Program{Out: display.NewOutput(out, errs, env), Env: env},
		Context: cli.NewContext(&cli.App{}, flag.NewFlagSet("up", flag.ContinueOnError), nil)}
	if err := alreadyUp(t.Context(), in, dir, r); err != nil {
		t.Fatal(err)
	}
	if now := mustLookup(r, t, files); now.Name != "dev" || now.Token != token || now.Data != dir {
		t.Fatalf("the context is %+v", now)
	}
	for _, want := range []string{`switched to context "dev"`, "paas context use prod"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the greeting lacks %q:\n%s", want, out)
		}
	}
	if err := errors.Join(files.Drop("dev"), os.Remove(accessFile(dir))); err != nil {
		t.Fatal(err)
	}
	if err := alreadyUp(t.Context(), in, dir, r); err == nil || !strings.Contains(display.AsError(err).Hint, "paas down --data") {
		t.Fatalf("without any token: %v", err)
	}
}

func mustLookup(r *command.UpRecord, t *testing.T, files command.Settings) *command.Target {
	t.Helper()
	now, err := files.Lookup("")
	if err != nil {
		t.Fatal(err)
	}
	return now
}

func TestPurgeForgetsItsContextsAndFallsBack(t *testing.T) {
	top := t.TempDir()
	files := command.Settings{Dir: filepath.Join(top, "home")}
	env := func(k string) string { return map[string]string{"PAAS_HOME": files.Dir}[k] }
	running, other := clitest.DataDir(t, filepath.Join(top, "running")), clitest.DataDir(t, filepath.Join(top, "other"))
	me := &command.UpRecord{PID: os.Getpid(), Began: command.ProcessStart(os.Getpid()), Listen: "127.0.0.1:1"}
	if err := me.Write(running); err != nil {
		t.Fatal(err)
	}
	for _, x := range []*command.Target{{Name: "prod", Server: "https://prod:1"},
		{Name: "dev", Server: "https://127.0.0.1:1", Data: running}, {Name: "dev-2.mcp.blog", Server: "https://127.0.0.1:2", CA: "own"},
		{Name: "dev-2", Server: "https://127.0.0.1:2", CA: "own", Data: other}} {
		if err := files.Put(x, command.MakeCurrent); err != nil {
			t.Fatal(err)
		}
	}
	in := &command.Invocation{Program: &command.Program{Env: env}}
	if who := portHolder(in, "127.0.0.1:1"); who != `the local cluster of context "dev" (`+running+")" {
		t.Errorf("who listens: %s", who)
	}
	if gone, current, err := dropContext(env, other); err != nil || !slices.Equal(gone, []string{"dev-2", "dev-2.mcp.blog"}) || current != "dev" {
		t.Fatalf("gone %v, current %q, %v", gone, current, err)
	}
	if err := errors.Join(files.Put(&command.Target{Name: "stage", Server: "https://stage:1"}, command.KeepCurrent),
		files.Drop("dev")); err != nil {
		t.Fatal(err)
	}
	_, err := files.Lookup("")
	if display.ExitCode(err) != display.ExitLogin ||
		display.AsError(err).Hint != "choose one: paas context use prod\nchoose one: paas context use stage" {
		t.Fatalf("two that are elsewhere: %v, %q", err, display.AsError(err).Hint)
	}
}

func TestTheGreetingsCommandsWorkWhereTheyAreRead(t *testing.T) {
	dir := t.TempDir()
	exe := filepath.Join(dir, "bin", "paas")
	if err := os.MkdirAll(filepath.Dir(exe), 0o755); err != nil {
		t.Fatal(err)
	}
	fixture.AddFile(t, filepath.Dir(exe), "paas", "x")
	fixture.AddFile(t, dir, "paas", "another")
	find := func(path string, err error) func(string) (string, error) {
		return func(string) (string, error) { return path, err }
	}
	for what, c := range map[string]struct {
		exe, found  string
		setup, name string
	}{
		"in PATH":             {exe, exe, "", "paas"},
		"not in PATH":         {exe, "", "export PATH=" + filepath.Dir(exe) + ":$PATH", "paas"},
		"another one in PATH": {exe, filepath.Join(dir, "paas"), "export PATH=" + filepath.Dir(exe) + ":$PATH", "paas"},
		"of another name":     {filepath.Join(dir, "paas-new"), "", "", filepath.Join(dir, "paas-new")},
	} {
		var none error
		if c.found == "" {
			none = os.ErrNotExist
		}
		if setup, name := callable(c.exe, find(c.found, none)); setup != c.setup || name != c.name {
			t.Errorf("%s: %q, %q", what, setup, name)
		}
	}
	got := freeSample(map[cluster.AppName]bool{"hello": true}, func(name string) bool { return name == "hello-2" })
	if got != "hello-3" {
		t.Errorf("a free sample: %s", got)
	}
}

func startServer(t *testing.T, dir string) *server.Server {
	s, err := server.New(server.Config{Dir: dir, Listen: "127.0.0.1:0", Name: "node-1", Version: "dev", PublicHTTPS: 8443})
	if err != nil {
		t.Fatal(err)
	}
	fixture.Start(t, s.Run)
	select {
	case <-s.Ready():
	case <-time.After(time.Minute):
		t.Fatal("the server does not become ready")
	}
	return s
}
