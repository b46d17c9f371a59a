//go:build linux

package host

import (
	"encoding/hex"
	"errors"
	"fmt"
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
	open      map[string]*net.TCPListener
	held      map[string]*os.File // copies of open, for the next binary
}

// firstInherited is the first file descriptor that systemd passes.
const firstInherited = 3

// portName encodes an address as a descriptor name, which must not contain colons.
func portName(address string) string { return hex.EncodeToString([]byte(address)) }

// inheritPorts adopts the previous process's listeners on the wanted addresses, and closes the others.
func inheritPorts(env func(string) string, wanted ...string) *portStore {
	k := &portStore{env: env, inherited: map[string]*os.File{}, open: map[string]*net.TCPListener{}, held: map[string]*os.File{}}
	for name, fd := range inheritedFiles(env) {
		unix.CloseOnExec(fd)
		f := os.NewFile(uintptr(fd), name)
		if at := slices.IndexFunc(wanted, func(address string) bool { return portName(address) == name }); at >= 0 {
			k.inherited[wanted[at]] = f
			continue
		}
		_ = f.Close()
		_ = notify(env, "FDSTOREREMOVE=1\nFDNAME="+name) // otherwise the port stays open until the service is stopped
	}
	return k
}

// portsVariable passes listeners to the binary of an upgrade, as "PID NAME=FD ...". Unlike LISTEN_FDS it needs no
// particular descriptor numbers, which a running Go program cannot free. Other versions read it, so its format is fixed.
const portsVariable = "PAAS_LISTENERS"

// inheritedFiles returns the descriptors that systemd or the previous binary passed to this process, by name.
func inheritedFiles(env func(string) string) map[string]int {
	files, self := map[string]int{}, strconv.Itoa(os.Getpid())
	if env("LISTEN_PID") == self && env("LISTEN_FDNAMES") != "" {
		for i, name := range strings.Split(env("LISTEN_FDNAMES"), ":") {
			files[name] = firstInherited + i
		}
	}
	if pid, list, _ := strings.Cut(env(portsVariable), " "); pid == self {
		for _, entry := range strings.Fields(list) {
			name, number, _ := strings.Cut(entry, "=")
			if fd, err := strconv.Atoi(number); err == nil {
				files[name] = fd
			}
		}
	}
	return files
}

// hold keeps the ports open after their listeners are closed, so that connections wait for the next binary.
func (k *portStore) hold() {
	for address, l := range k.open {
		if f, err := l.File(); err == nil { // otherwise the port is closed for a moment
			k.held[address] = f
		}
	}
}

// passOn lets the held ports survive execve(2), and returns the assignment of portsVariable.
func (k *portStore) passOn() string {
	assignment := portsVariable + "=" + strconv.Itoa(os.Getpid())
	for address, f := range k.held {
		if raw, err := f.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { // f is open
				if _, err := unix.FcntlInt(fd, unix.F_SETFD, 0); err == nil {
					assignment += fmt.Sprintf(" %s=%d", portName(address), fd)
				}
			})
		}
	}
	return assignment
}

// free returns an error if address cannot be listened on.
func (k *portStore) free(flag, address string) error {
	if k.inherited[address] != nil {
		return nil
	}
	return CheckFree(flag, address)
}

// listen returns the inherited listener of an address, or a new one.
func (k *portStore) listen(network, address string) (l net.Listener, err error) {
	defer func() {
		if tcp, ok := l.(*net.TCPListener); ok {
			k.open[address] = tcp
		}
	}()
	if f := k.inherited[address]; f != nil {
		defer f.Close() // the listener has a copy
		return net.FileListener(f)
	}
	if l, err = net.Listen(network, address); err != nil {
		return nil, err
	}
	// If this fails, the port is merely closed for a moment during the next restart.
	if raw, err := l.(*net.TCPListener).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = notify(k.env, "FDSTORE=1\nFDNAME="+portName(address), int(fd)) })
	}
	return l, nil
}
