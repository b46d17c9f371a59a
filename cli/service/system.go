package service

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"paas/agent/hostfirewall"
	"paas/identity"
	"paas/internal/atomicfile"
)

// Paths of an installation.
const (
	BinaryPath   = "/usr/local/bin/paas"
	UnitPath     = "/etc/systemd/system/paas.service"
	SettingsPath = "/etc/paas/server.env"
	DataDir      = "/var/lib/paas"
)

// Binary describes a paas executable.
type Binary struct {
	Path, Version string
	FeatureLevel  int
	// Packaged is set if the system's package manager owns the file.
	Packaged bool
}

// Host is the machine to change.
type Host struct {
	// Root is prepended to all paths; it is "" except in tests.
	Root string
	// Self is the running program, which Install installs.
	Self Binary
	// Run runs a program and returns its output, like the function Run.
	Run func(ctx context.Context, args ...string) (string, error)
	// Has reports whether a program is in the PATH.
	Has func(program string) bool
	// Inspect describes the paas executable at path.
	Inspect func(ctx context.Context, path string) (Binary, error)
	// CheckDocker returns an error unless a supported Docker Engine responds.
	CheckDocker func(ctx context.Context) error
	// CheckPort returns an error unless the address of a flag is free.
	CheckPort func(flag, address string) error
	// CheckJoin asks the cluster whether this host could join it with an IP:port.
	CheckJoin func(ctx context.Context, j identity.JoinString, role identity.Role, address string) error
	// CheckFlags returns an error unless the command of a role accepts flags.
	CheckFlags func(role string, flags []Flag) error
	// Firewall is like hostfirewall.Detect.
	Firewall func(ctx context.Context) hostfirewall.Firewall
	// FreeBytes returns the free space on the file system of path.
	FreeBytes func(path string) (int64, error)
	// SourceAddress returns this host's address on the route to an IP:port.
	SourceAddress func(to string) (netip.Addr, error)
	// HasAddress reports whether one of this host's interfaces has an address.
	HasAddress func(netip.Addr) bool
	// Lookup resolves a domain name.
	Lookup func(ctx context.Context, name string) ([]netip.Addr, error)
	// Console asks the node in a data directory about itself, like the function AskConsole.
	Console func(ctx context.Context, dataDir string, q ConsoleQuery) (*Node, error)
	// Restore fills an empty data directory from a backup.
	Restore func(ctx context.Context, dataDir string, from *Restore) error
	// Notef reports progress, and Warnf a problem that does not stop the installation.
	Notef, Warnf func(format string, args ...any)
}

// Run runs a program without a shell or input, and returns its standard output. The error includes the last lines of
// its messages.
func Run(ctx context.Context, args ...string) (string, error) {
	var out, messages bytes.Buffer
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	// needrestart would restart other services, including Docker, after apt.
	cmd.Env = append(os.Environ(), "LC_ALL=C", "DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_SUSPEND=1")
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &out, &messages, time.Second
	if err := cmd.Run(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return out.String(), fmt.Errorf("%s: %w\n%s", strings.Join(args, " "), err, lastLines(out.String()+messages.String(), 6))
	}
	return out.String(), nil
}

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

func (h *Host) path(name string) string { return h.Root + name }

func (h *Host) exists(name string) bool {
	_, err := os.Stat(h.path(name))
	return err == nil
}

// read returns the content of a file, or "" if it is absent.
func (h *Host) read(name string) (string, error) {
	data, err := os.ReadFile(h.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(data), err
}

// write replaces a file atomically and durably.
func (h *Host) write(name, content string, mode fs.FileMode) error {
	dir := filepath.Dir(h.path(name))
	if err := os.MkdirAll(dir, mode|mode&0o444>>2); err != nil { // searchable by those who may read the file
		return err
	}
	return atomicfile.Write(h.path(name), []byte(content), mode)
}

func (h *Host) remove(name string) error {
	if err := os.Remove(h.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// command returns a step's action that runs programs in order.
func (h *Host) command(lines ...[]string) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, args := range lines {
			if _, err := h.Run(ctx, args...); err != nil {
				return err
			}
		}
		return nil
	}
}

func systemctl(args ...string) []string { return append([]string{"systemctl"}, args...) }
