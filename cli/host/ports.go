//go:build linux

package host

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"

	"paas/api/rest"
	"paas/cli/command"
	"paas/cluster"
	"paas/cluster/format"
)

// portTries is how many ports after a default one are tried.
const portTries = 50

// addressOwner is PortOwner of an address, and "another program" if it may not be known.
func addressOwner(addr string) string {
	if ap, err := cluster.ParseAddress("address", addr); err == nil {
		if owner := PortOwner("/", int(ap.Port())); owner != "" {
			return owner
		}
	}
	return "another program"
}

// choosePorts sets the addresses of paas up in r, with a note for each one that is not its default.
func choosePorts(in *command.Invocation, dir string, r *command.UpRecord) error {
	kept, err := command.ReadRecord(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if kept == nil {
		kept = &command.UpRecord{}
	}
	chosen := map[string]string{}
	for _, p := range []struct {
		flag, kept string
		to         *string
	}{{"http", kept.HTTP, &r.HTTP}, {"https", kept.HTTPS, &r.HTTPS}, {"listen", kept.Listen, &r.Listen}} {
		addr, moved, err := choosePort(in.Context, p.flag, p.kept)
		if err != nil {
			return err
		}
		if moved {
			r.Notes = append(r.Notes,
				fmt.Sprintf("%s is %s: %s is in use by %s", p.flag, addr, in.String(p.flag), portHolder(in, in.String(p.flag))))
		}
		*p.to, chosen[p.flag] = addr, addr
	}
	return checkDistinct(func(flag string) string { return cmp.Or(chosen[flag], in.String(flag)) }, serverPortFlags()...)
}

// choosePort returns an address that is free: an explicit one or none, a default
// one or the next after it.
func choosePort(c *cli.Context, flag, kept string) (addr string, moved bool, err error) {
	addr = c.String(flag)
	if _, err := cluster.ParseAddress(flag, addr); err != nil {
		return "", false, err
	}
	if c.IsSet(flag) {
		return addr, false, CheckFree(flag, addr)
	}
	if kept != "" && CheckFree(flag, kept) == nil {
		return kept, kept != addr && errors.Is(CheckFree(flag, addr), syscall.EADDRINUSE), nil // git remotes and bookmarks use this address
	}
	host, first, err := net.SplitHostPort(addr)
	if err != nil {
		return "", false, err
	}
	port, err := strconv.Atoi(first)
	if err != nil {
		return "", false, err
	}
	for n := range portTries {
		next := net.JoinHostPort(host, strconv.Itoa(port+n))
		if err = CheckFree(flag, next); err == nil {
			return next, n > 0, nil
		}
	}
	return "", false, err
}

// checkDistinct refuses two flags that need the same TCP port, which CheckFree cannot notice before either listens.
// Addresses that do not parse are left to the flags' own checks.
func checkDistinct(address func(flag string) string, flags ...string) error {
	parsed := make([]netip.AddrPort, len(flags))
	for i, flag := range flags {
		a, _ := netip.ParseAddrPort(withWildcardHost(address(flag)))
		for j, b := range parsed[:i] {
			overlap := a.Addr() == b.Addr() || a.Addr().IsUnspecified() || b.Addr().IsUnspecified()
			if overlap && a.Port() == b.Port() && a.Port() != 0 {
				return cluster.Conflict("port", "--%s and --%s cannot both use port %d", flags[j], flag, a.Port()).
					WithHint("choose another address: --" + flag + " ADDRESS")
			}
		}
		parsed[i] = a
	}
	return nil
}

// serverPortFlags returns the flags of paas up and paas server that name a TCP port to listen on.
func serverPortFlags() []string { return []string{"listen", "http", "https", "ssh", "registry"} }

// CheckFree reports why addr cannot be listened on.
func CheckFree(flag, addr string) error {
	l, err := net.Listen("tcp", addr)
	if err == nil {
		return l.Close()
	}
	e := cluster.Conflict("port", "cannot listen on %s", addr).Because("%v", rest.RootCause(err)).
		WithHint("choose another address: --" + flag + " ADDRESS").Wrap(err)
	switch {
	case errors.Is(err, os.ErrPermission):
		return e.Because("ports below 1024 need root")
	case errors.Is(err, syscall.EADDRINUSE):
		return e.Because("the address is in use by %s", addressOwner(addr))
	}
	return e
}

// PortOwner names the process that listens on a port, as far as it may be known:
// "nginx (pid 812)", or "".
func PortOwner(root string, port int) string {
	inodes := map[string]bool{}
	for _, table := range []string{"proc/net/tcp", "proc/net/tcp6"} {
		text, err := os.ReadFile(filepath.Join(root, table))
		if err != nil {
			continue
		}
		listeners(string(text), port, inodes)
	}
	fds, err := filepath.Glob(filepath.Join(root, "proc/[0-9]*/fd/*"))
	if err != nil || len(inodes) == 0 {
		return ""
	}
	for _, fd := range fds {
		to, err := os.Readlink(fd)
		inode, ok := strings.CutPrefix(to, "socket:[")
		if err != nil || !ok || !inodes[strings.TrimSuffix(inode, "]")] {
			continue
		}
		dir := filepath.Dir(filepath.Dir(fd))
		name, err := os.ReadFile(filepath.Join(dir, "comm"))
		if err != nil {
			continue
		}
		return fmt.Sprintf("%s (pid %s)", format.OneLine(strings.TrimSpace(string(name))), filepath.Base(dir))
	}
	return ""
}

// listeners collects the inodes of the sockets that listen on port, from a table
// of proc_net_tcp(5): state 0A is LISTEN.
func listeners(table string, port int, inodes map[string]bool) {
	for line := range strings.Lines(table) {
		part := strings.Fields(line)
		if len(part) < 10 || part[3] != "0A" {
			continue
		}
		_, hex, _ := strings.Cut(part[1], ":")
		if n, err := strconv.ParseUint(hex, 16, 16); err == nil && int(n) == port {
			inodes[part[9]] = true
		}
	}
}
