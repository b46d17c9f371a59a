//go:build linux

package host

import (
	"encoding/hex"
	"errors"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// notify sends state and file descriptors to systemd, if it started this process with Type=notify (sd_notify(3)).
func notify(env func(string) string, state string, files ...int) error {
	name := env("NOTIFY_SOCKET")
	if name == "" {
		return nil
	}
	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	var rights []byte
	if len(files) > 0 {
		rights = unix.UnixRights(files...)
	}
	return errors.Join(unix.Sendmsg(socket, []byte(state), rights, &unix.SockaddrUnix{Name: name}, 0), unix.Close(socket))
}

// portStore opens the router's ports and stores them with systemd, which passes them to the next process
// (sd_listen_fds(3)). Connections wait in the kernel while paas restarts.
type portStore struct {
	env       func(string) string
	inherited map[string]*os.File // by address
}

// firstInherited is the first file descriptor that systemd passes.
const firstInherited = 3

// portName encodes an address as a descriptor name, which must not contain colons.
func portName(address string) string { return hex.EncodeToString([]byte(address)) }

// inheritPorts adopts the previous process's listeners on the wanted addresses, and closes the others.
func inheritPorts(env func(string) string, wanted ...string) *portStore {
	k := &portStore{env: env, inherited: map[string]*os.File{}}
	if env("LISTEN_PID") != strconv.Itoa(os.Getpid()) || env("LISTEN_FDNAMES") == "" {
		return k
	}
	for i, name := range strings.Split(env("LISTEN_FDNAMES"), ":") {
		unix.CloseOnExec(firstInherited + i)
		f := os.NewFile(uintptr(firstInherited+i), name)
		if at := slices.IndexFunc(wanted, func(address string) bool { return portName(address) == name }); at >= 0 {
			k.inherited[wanted[at]] = f
			continue
		}
		_ = f.Close()
		_ = notify(env, "FDSTOREREMOVE=1\nFDNAME="+name) // otherwise the port stays open until the service is stopped
	}
	return k
}

// free returns an error if address cannot be listened on.
func (k *portStore) free(flag, address string) error {
	if k.inherited[address] != nil {
		return nil
	}
	return CheckFree(flag, address)
}

// listen returns the inherited listener of an address, or a new one.
func (k *portStore) listen(network, address string) (net.Listener, error) {
	if f := k.inherited[address]; f != nil {
		defer f.Close() // the listener has a copy
		return net.FileListener(f)
	}
	l, err := net.Listen(network, address)
	if err != nil {
		return nil, err
	}
	// If this fails, the port is merely closed for a moment during the next restart.
	if raw, err := l.(*net.TCPListener).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = notify(k.env, "FDSTORE=1\nFDNAME="+portName(address), int(fd)) })
	}
	return l, nil
}
