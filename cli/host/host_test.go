package host

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"io"
	"log"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
)

// A host that ends hours after it was ready must not tell its parent again: the
// number of that descriptor is by then a database's or a connection's.
func TestParentIsNotifiedOnce(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	fd, err := syscall.Dup(int(w.Fd()))
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	set := flag.NewFlagSet("up", flag.ContinueOnError)
	set.Int("ready-fd", fd, "")
	news := &readyNotifier{Invocation: &command.Invocation{Context: cli.NewContext(&cli.App{}, set, nil)}}
	news.notify(&command.UpRecord{PID: 7}, nil)
	if got, err := awaitChild(t.Context(), r, "up.log"); err != nil || got.Ready == nil || got.Ready.PID != 7 {
		t.Fatalf("the parent heard %+v, %v", got, err)
	}
	other, err := os.Create(filepath.Join(t.TempDir(), "raft.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if err := syscall.Dup3(int(other.Fd()), fd, 0); err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)
	news.notify(nil, errors.New("the end"))
	if info, err := other.Stat(); err != nil || info.Size() != 0 {
		t.Errorf("the file that has the number now got %d bytes, %v", info.Size(), err)
	}
}

// What is said to a host that goes to the background has to reach it, all of it.
func TestABackgroundHostGetsEveryFlag(t *testing.T) {
	set := flag.NewFlagSet("up", flag.ContinueOnError)
	values := map[string]string{}
	for _, f := range UpVerb().Flags {
		if err := f.Apply(set); err != nil {
			t.Fatal(err)
		}
		name, value := f.Names()[0], "9m0s"
		switch f.(type) {
		case *cli.BoolFlag:
			value = "true"
		case *cli.IntFlag:
			value = "9"
		}
		values[name] = value
		if err := set.Set(name, value); err != nil {
			t.Fatal(err)
		}
	}
	in := &command.Invocation{Context: cli.NewContext(&cli.App{}, set, nil)}
	if err := set.Set("trust-proxy", "10.0.0.0/8"); err != nil { // a second time
		t.Fatal(err)
	}
	args := backgroundArgs(in, "/data")
	if i := slices.Index(args, "--trust-proxy=10.0.0.0/8"); i < 0 {
		t.Errorf("the second --trust-proxy is not in %q", args)
	} else {
		args = slices.Delete(args, i, i+1)
	}
	values["data"], values["ready-fd"] = "/data", "3"
	delete(values, "detach")
	for name, value := range values {
		if !slices.Contains(args, "--"+name+"="+value) {
			t.Errorf("--%s is not in %q", name, args)
		}
	}
	if len(args) != len(values)+1 {
		t.Errorf("%q, want up and %d flags", args, len(values))
	}
}

// Ctrl-C while a host stops, or starts, says what goes on and not that it failed.
func TestLeavingAHostThatStopsIsNoFailure(t *testing.T) {
	sleeper := exec.Command("sh", "-c", "trap '' TERM; echo ready; while :; do sleep 0.1; done")
	out, err := sleeper.StdoutPipe()
	if err == nil {
		err = sleeper.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = sleeper.Process.Kill(); _ = sleeper.Wait() }()
	if _, err := out.Read(make([]byte, 8)); err != nil { // it no longer listens
		t.Fatal(err)
	}
	dir := t.TempDir()
	r := &command.UpRecord{PID: sleeper.Process.Pid, Began: command.ProcessStart(sleeper.Process.Pid)}
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	in := &command.Invocation{Program: &command.Program{Out: display.NewOutput(io.Discard, io.Discard, os.Getenv)},
		Context: cli.NewContext(&cli.App{}, flag.NewFlagSet("down", flag.ContinueOnError), nil)}
	for what, err := range map[string]error{"shutting down": stopHost(ctx, in, dir, r), "starting": alreadyUp(ctx, in, dir, r)} {
		if display.ExitCode(err) != display.ExitInterrupted || !strings.Contains(display.AsError(err).Message, "is still "+what) {
			t.Errorf("%s: exit %d, %v", what, display.ExitCode(err), err)
		}
	}
}

func TestWipeRemovesOnlyWhatIsOurs(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"thesis.txt", "cluster.cbor", "up.log", "lock"} {
		fixture.AddFile(t, dir, name, "x")
	}
	for _, name := range []string{"git/blog.git", "photos", "raft"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := wipeData(t.Context(), (&command.Invocation{}), dir, removeDir); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 2 || entries[0].Name() != "photos" || entries[1].Name() != "thesis.txt" {
		t.Fatalf("left: %v, %v", entries, err)
	}
	if command.IsDataDir(dir) {
		t.Error("what is left counts as ours")
	}
}

func TestPorts(t *testing.T) {
	taken := fixture.Listen(t)
	busy := taken.Addr().String()
	at := func(value string, args ...string) *cli.Context {
		set := flag.NewFlagSet("up", flag.ContinueOnError)
		set.String("http", value, "")
		if err := set.Parse(args); err != nil {
			t.Fatal(err)
		}
		return cli.NewContext(&cli.App{}, set, nil)
	}
	if addr, moved, err := choosePort(at(busy), "http", ""); err != nil || !moved || addr == busy {
		t.Errorf("a busy default: %s %v %v", addr, moved, err)
	}
	if _, _, err := choosePort(at("127.0.0.1:1", "--http="+busy), "http", ""); display.ExitCode(err) != display.ExitConflict ||
		!strings.Contains(display.AsError(err).Reason, "is in use by") {
		t.Errorf("a busy explicit one: %v", err)
	}
	kept := heldport.Address(t)
	if addr, _, err := choosePort(at(busy), "http", kept); err != nil || addr != kept {
		t.Errorf("the one of before: %s %v", addr, err)
	}
	if _, _, err := choosePort(at("nowhere"), "http", ""); display.ExitCode(err) != display.ExitUsage {
		t.Errorf("no address: %v", err)
	}
}

func TestTwoFlagsCannotShareAPort(t *testing.T) {
	for _, c := range []struct {
		http, ssh string
		refused   bool
	}{
		{"127.0.0.1:80", "127.0.0.1:80", true},
		{":80", "127.0.0.1:80", true},
		{"127.0.0.1:80", "[::]:80", true},
		{"127.0.0.1:80", "127.0.0.2:80", false},
		{":80", ":22", false},
		{":0", ":0", false},
		{":80", "", false},
	} {
		addresses := map[string]string{"http": c.http, "ssh": c.ssh}
		err := checkDistinct(func(flag string) string { return addresses[flag] }, serverPortFlags()...)
		if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "--http and --ssh cannot both use port 80") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestNotifySpeaksToSystemd(t *testing.T) {
	name := filepath.Join(t.TempDir(), "notify")
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: name, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	env := func(k string) string { return map[string]string{"NOTIFY_SOCKET": name}[k] }
	if err := notify(env, "READY=1"); err != nil {
		t.Fatal(err)
	}
	buf := make([]byte, 64)
	if n, err := l.Read(buf); err != nil || string(buf[:n]) != "READY=1" {
		t.Fatalf("got %q, %v", buf[:n], err)
	}
	if err := notify(func(string) string { return "" }, "READY=1"); err != nil {
		t.Fatalf("without systemd: %v", err)
	}
}

func TestDiskUsedShowsTheFullestDisk(t *testing.T) {
	gb := int64(1 << 30)
	ample := cluster.Space{Path: "/data", TotalBytes: 100 * gb, FreeBytes: 60 * gb}
	full := cluster.Space{Path: "/var/lib/docker", TotalBytes: 100 * gb, FreeBytes: 5 * gb, Level: cluster.SpaceFull}
	o := &display.Output{}
	for want, all := range map[string][]cluster.Space{"-": nil, "40%": {ample}, "95%": {ample, full}} {
		if got := diskUsed(o, all); !strings.HasSuffix(got, want) {
			t.Errorf("%+v: got %q, want %q", all, got, want)
		}
	}
}

func TestLabelsAreReadFromWords(t *testing.T) {
	set, unset, err := parseLabels([]string{"disk=ssd", "rack-", "a-b=c-d"})
	if err != nil || set["disk"] != "ssd" || set["a-b"] != "c-d" || len(unset) != 1 || unset[0] != "rack" {
		t.Errorf("got %v, %v, %v", set, unset, err)
	}
	for _, bad := range []string{"disk", "=x", "disk=", "-", "zone=b", "zone-", "Disk=x", "--force", "disk=ssd=x", ""} {
		if set, unset, err := parseLabels([]string{bad}); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%q: got %v, %v, %v, want it refused", bad, set, unset, err)
		}
	}
}

func TestGlobalLogIsDebug(t *testing.T) {
	t.Cleanup(func() { log.SetOutput(os.Stderr); log.SetFlags(log.LstdFlags) })
	for level, want := range map[slog.Level]bool{slog.LevelDebug: true, slog.LevelInfo: false} {
		var out bytes.Buffer
		adoptGlobalLog(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: level}))
		log.Print("Unsolicited response")
		if got := strings.Contains(out.String(), "level=DEBUG msg=\"Unsolicited response\""); got != want {
			t.Errorf("at %s: %q", level, out.String())
		}
	}
}
