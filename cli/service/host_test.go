package service

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/agent/hostfirewall"
	"paas/cluster"
	"paas/identity"
)

// machine is a Debian host with systemd, in a temporary directory.
type machine struct {
	*Host
	t        *testing.T
	programs []string
	ran      []string // commands that change something
	fails    string   // the beginning of the command that fails
	notes    strings.Builder

	active, enabled, docker bool
}

func newMachine(t *testing.T) *machine {
	m := &machine{t: t, programs: []string{"apt-get", "git", "dockerd"}, docker: true}
	note := func(format string, args ...any) { fmt.Fprintf(&m.notes, format, args...) }
	m.Host = &Host{
		Root: t.TempDir(), Self: Binary{Path: filepath.Join(t.TempDir(), "paas"), Version: "v1", FeatureLevel: 4},
		Run: m.run, Has: func(p string) bool { return slices.Contains(m.programs, p) }, Notef: note, Warnf: note,
		Inspect: func(context.Context, string) (Binary, error) { return Binary{Version: "v1", FeatureLevel: 4}, nil },
		CheckDocker: func(context.Context) error {
			return map[bool]error{false: cluster.Conflict("docker", "no Docker")}[m.docker]
		},
		CheckPort:     func(string, string) error { return nil },
		CheckJoin:     func(context.Context, identity.JoinString, identity.Role, string) error { return nil },
		CheckFlags:    func(string, []Flag) error { return nil },
		Firewall:      func(context.Context) hostfirewall.Firewall { return hostfirewall.Firewall{} },
		FreeBytes:     func(string) (int64, error) { return 10 << 30, nil },
		HasAddress:    func(netip.Addr) bool { return true },
		SourceAddress: func(string) (netip.Addr, error) { return netip.MustParseAddr("203.0.113.10"), nil },
		Lookup: func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("203.0.113.10")}, nil
		},
		Console: func(context.Context, string, ConsoleQuery) (*Node, error) { return &Node{Name: "one"}, nil },
	}
	m.put("/run/systemd/system/.keep", "")
	m.must(os.WriteFile(m.Self.Path, []byte("binary 1"), 0o755))
	return m
}

func (m *machine) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) put(name, content string) { m.must(m.write(name, content, 0o644)) }

func (m *machine) get(name string) string {
	text, err := m.read(name)
	m.must(err)
	return text
}

func (m *machine) run(_ context.Context, args ...string) (string, error) {
	line := strings.Join(args, " ")
	state := func(on bool) (string, error) {
		if on {
			return "active\n", nil
		}
		return "inactive\n", errors.New("exit status 3")
	}
	switch {
	case line == "systemctl is-active paas":
		return state(m.active)
	case line == "systemctl is-active docker":
		return state(m.docker)
	case line == "systemctl is-enabled paas":
		return state(m.enabled)
	case strings.HasPrefix(line, "systemctl show"):
		return "7\n", nil
	case args[0] == "apt-cache":
		return "docker.io\n  Recommends: docker-cli\n", nil
	case args[0] == "journalctl":
		return "the last words\n", nil
	}
	m.ran = append(m.ran, line)
	if m.fails != "" && strings.HasPrefix(line, m.fails) {
		return "", errors.New("exit status 1")
	}
	switch line {
	case "systemctl enable --now docker":
		m.docker = true
	case "systemctl enable paas", "systemctl disable paas":
		m.enabled = args[1] == "enable"
	case "systemctl stop paas", "systemctl disable --now paas":
		m.active = false
	case "systemctl restart paas", "systemctl start --no-block paas":
		m.start()
	}
	return "", nil
}

// start acts as the service: it gives the data directory an identity, and runs the unit's binary as process 7.
func (m *machine) start() {
	m.active = true
	m.put("/proc/7/exe", "")
	m.must(errors.Join(m.remove("/proc/7/exe"), os.Link(m.path(binaryOf(m.get(UnitPath))), m.path("/proc/7/exe"))))
	if m.exists(DataDir + "/node") {
		return
	}
	role := map[string]identity.Role{"server": identity.RoleServer, "agent": identity.RoleAgent}[settings(m.get(SettingsPath)).role()]
	m.put(DataDir+"/up.json", "{}")
	ca, err := identity.NewAuthority("test", time.Now())
	m.must(err)
	node, err := ca.NewNode("0123456789abcdef", role, nil, time.Now())
	m.must(err)
	m.must(errors.Join(os.MkdirAll(m.path(DataDir+"/node"), 0o700), node.Save(m.path(DataDir+"/node"))))
}

// files returns the names and contents of all files but those of the running process.
func (m *machine) files() string {
	var all strings.Builder
	m.must(filepath.WalkDir(m.Root, func(path string, d fs.DirEntry, err error) error {
		if name := strings.TrimPrefix(path, m.Root); err == nil && !d.IsDir() && !strings.HasPrefix(name, "/proc") {
			fmt.Fprintf(&all, "%s: %s\n", name, m.get(name))
		}
		return err
	}))
	return all.String()
}

func (m *machine) install(r Request) []string {
	m.t.Helper()
	m.ran = nil
	result, err := m.Install(m.t.Context(), &r)
	m.must(err)
	return result.Steps
}

// refuses requires that r fails with a message that contains want, and leaves all files and the service as they were.
func (m *machine) refuses(r Request, want string) {
	m.t.Helper()
	files, active, enabled := m.files(), m.active, m.enabled
	_, err := m.Install(m.t.Context(), &r)
	if e, ok := errors.AsType[*cluster.Error](err); !ok || !strings.Contains(e.Error(), want) || e.Hint == "" {
		m.t.Errorf("got %v, want an error with %q and a hint", err, want)
	}
	if now := m.files(); now != files || m.active != active || m.enabled != enabled {
		m.t.Errorf("%s: the host has changed (active %t, enabled %t):\n%s", want, m.active, m.enabled, now)
	}
}
