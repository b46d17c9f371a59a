package cli

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/cli/clitest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/host"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
)

func TestPurgeRefusesForeignDirectories(t *testing.T) {
	t.Setenv("PAAS_HOME", t.TempDir())
	dir := t.TempDir()
	fixture.AddFile(t, dir, "thesis.txt", "x")
	if _, errs, code := paasIn(t, "down", "--purge", "--yes", "--data", dir); code != display.ExitUsage ||
		!strings.Contains(errs, "is not a paas data directory") {
		t.Fatalf("exit %d\n%s", code, errs)
	}
	if _, errs, code := paasIn(t, "down", "--purge", "--yes", "--data", filepath.Join(dir, "nosuch")); code != 0 {
		t.Fatalf("nothing there: exit %d\n%s", code, errs)
	}
	if _, errs, code := paasIn(t, "down", "--data", filepath.Join(dir, "nosuch")); code != 0 ||
		!strings.Contains(errs, "paas is not running") {
		t.Fatalf("down where nothing runs: exit %d\n%s", code, errs)
	}
}

func TestServerRefusesWhatItCannotDo(t *testing.T) {
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"server"}, "No data directory specified"},
		{[]string{"server", "--data", t.TempDir(), "--listen", "nowhere"}, "listen \"nowhere\" is not a valid address"},
		{[]string{"server", "--data", t.TempDir(), "--log-level", "loud"}, "Invalid --log-level value loud"},
		{[]string{"server", "--data", t.TempDir(), "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--https",
			"127.0.0.1:0", "--acme-ca", "/nosuch"}, "Cannot read /nosuch"},
		{[]string{"server", "--data", t.TempDir(), "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--https",
			"127.0.0.1:0", "--acme-eab-key", "c2VjcmV0"}, "pass a file"},
		{[]string{"server", "--data", t.TempDir(), "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--https",
			"127.0.0.1:0", "--acme-eab-kid", "kid-1"}, "set both"},
		{[]string{"server", "--data", t.TempDir(), "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--https",
			"127.0.0.1:0", "--acme-resolver", "dns.example.com"}, "not a valid DNS server address"},
	} {
		if _, errs, code := paasIn(t, c.args...); code != display.ExitUsage || !strings.Contains(errs, c.want) {
			t.Errorf("%v: exit %d\n%s", c.args, code, errs)
		}
	}
}

// TestUnreachableAddressesAreNotAdvertised, before a string is used up.
func TestUnreachableAddressesAreNotAdvertised(t *testing.T) {
	j := clitest.JoinString(identitytest.Authority(t, "test"))
	ports := []string{"--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--https", "127.0.0.1:0"}
	for _, ip := range []string{"127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1", "0.0.0.0", "::", "224.0.0.1",
		"ff02::1", "169.254.1.1", "fe80::1", "255.255.255.255"} {
		for _, role := range []string{"server", "agent"} {
			_, errs, code := paasIn(t,
				append([]string{role, "--data", t.TempDir(), "--advertise", ip, "--join", j.Reveal()}, ports...)...)
			if code != display.ExitUsage || !strings.Contains(errs, "ther nodes cannot reach this one at ") ||
				!strings.Contains(errs, "--advertise 192.0.2.20") {
				t.Errorf("%s --join --advertise %s: exit %d\n%s", role, ip, code, errs)
			}
		}
	}
}

// TestAddressOfNoInterfaceIsWarnedOf, and not refused: gateways translate.
func TestAddressOfNoInterfaceIsWarnedOf(t *testing.T) {
	// Nobody is at the string's address: the join fails, after the warning.
	j := clitest.JoinString(identitytest.Authority(t, "test"))
	j.Addresses = []string{heldport.Address(t)}
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Api-Version", "1.47")
		_, _ = io.WriteString(w, `{"Version":"27.5.1","ApiVersion":"1.47","MinAPIVersion":"1.24"}`)
	}))
	defer engine.Close()
	t.Setenv("DOCKER_HOST", "tcp://"+engine.Listener.Addr().String())
	ports := []string{"--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--https", "127.0.0.1:0", "--registry", "127.0.0.1:0"}
	_, errs, code := paasIn(t, append([]string{"server", "--data", t.TempDir(), "--no-apps", "--advertise", "192.0.2.20",
		"--join", j.Reveal()}, ports...)...)
	if code == display.ExitOK || !strings.Contains(errs, "192.0.2.20 is not assigned to any network interface on this host") {
		t.Errorf("exit %d\n%s", code, errs)
	}
}

func TestDownNamesTheClusterOfTheContext(t *testing.T) {
	top := t.TempDir()
	for k, v := range map[string]string{"HOME": top, "XDG_DATA_HOME": "", "PAAS_HOME": filepath.Join(top, "home"),
		"PAAS_CONTEXT": ""} {
		t.Setenv(k, v)
	}
	files, clone := command.Settings{Dir: filepath.Join(top, "home")}, clitest.DataDir(t, filepath.Join(top, "clone"))
	if err := files.Put(&command.Target{Name: "dev", Server: "https://127.0.0.1:1", Data: clone},
		command.MakeCurrent); err != nil {
		t.Fatal(err)
	}
	me := &command.UpRecord{PID: os.Getpid(), Began: command.ProcessStart(os.Getpid())}
	if err := me.Write(clone); err != nil {
		t.Fatal(err)
	}
	if _, errs, code := paasIn(t, "down"); code != display.ExitOK || !strings.Contains(errs, "paas is not running in") ||
		!strings.Contains(errs, "context dev is running; to stop it: paas down --data "+clone+"\n") {
		t.Errorf("down beside another cluster that runs: exit %d\n%s", code, errs)
	}
}

// TestTheNextCommandNamesTheDataDirectory: "paas up" alone would make a new, empty
// cluster in the usual directory, and take the context over.
func TestTheNextCommandNamesTheDataDirectory(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_DATA_HOME", "")
	t.Setenv("PAAS_HOME", filepath.Join(home, "paas"))
	for dir, flag := range map[string]string{
		filepath.Join(home, ".local/share/paas/dev"): "",
		filepath.Join(home, "try"):                   " --data " + filepath.Join(home, "try"),
		filepath.Join(home, "a b"):                   " --data '" + filepath.Join(home, "a b") + "'",
	} {
		lock, err := command.LockData(dir)
		if err != nil {
			t.Fatal(err)
		}
		lock.Release()
		if err := (&command.UpRecord{Context: command.DevContext, Data: dir}).Write(dir); err != nil {
			t.Fatal(err)
		}
		want := "paas up --detach" + flag + "\n"
		if _, errs, code := paasIn(t, "down", "--data", dir); code != display.ExitOK || !strings.HasSuffix(errs, "Next: "+want) {
			t.Errorf("down: exit %d, %q; want %q", code, errs, want)
		}
		at := &command.Target{Name: command.DevContext, Server: "https://127.0.0.1:1", Token: fakeToken, Data: dir}
		if err := (command.Settings{Dir: filepath.Join(home, "paas")}).Put(at, command.MakeCurrent); err != nil {
			t.Fatal(err)
		}
		if _, errs, code := paasIn(t, "apps"); code != display.ExitFailed || !strings.HasSuffix(errs, "start it with: "+want) {
			t.Errorf("a server that is not there: exit %d, %q; want %q", code, errs, want)
		}
	}
	dir := filepath.Join(home, "server")
	lock, err := command.LockData(dir)
	if err != nil {
		t.Fatal(err)
	}
	lock.Release()
	if err := (&command.UpRecord{Data: dir}).Write(dir); err != nil {
		t.Fatal(err)
	}
	if _, errs, code := paasIn(t, "down", "--data", dir); code != display.ExitOK || strings.Contains(errs, "Next") {
		t.Errorf("down of a server: exit %d, %q", code, errs)
	}
}

func TestEngineErrorsHaveHints(t *testing.T) {
	dir := t.TempDir()
	stopped := filepath.Join(dir, "stopped.sock")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: stopped, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	l.SetUnlinkOnClose(false)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	for socket, want := range map[string]string{"unix://" + dir + "/nosuch.sock": "apt-get install docker.io",
		"unix://" + stopped: "systemctl start docker"} {
		t.Setenv("DOCKER_HOST", socket)
		if _, err := host.CheckEngine(t.Context()); err == nil || !strings.Contains(display.AsError(err).Hint, want) {
			t.Errorf("%s: %v (%s)", socket, err, display.AsError(err).Hint)
		}
	}
	t.Setenv("PAAS_HOME", t.TempDir())
	if out, errs, code := paasIn(t, "up", "--data", filepath.Join(dir, "data")); code != display.ExitFailed ||
		!strings.Contains(errs, "Do ") {
		t.Errorf("up without an engine: exit %d\n%s%s", code, out, errs)
	}
	for socket, want := range map[string]string{"unix://" + dir + "/nosuch.sock": "✗ Docker socket not found",
		"unix://" + stopped: "✗ Docker is not running"} {
		t.Setenv("DOCKER_HOST", socket)
		if out, _, code := paasIn(t, "doctor"); code != display.ExitFailed || !strings.Contains(out, want) {
			t.Errorf("doctor without an engine: exit %d, want %q\n%s", code, want, out)
		}
	}
}
