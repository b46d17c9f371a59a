package socket

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
)

// portAttempts is the number of local ports that Dial tries before it leaves the choice to the kernel.
const portAttempts = 4

// Dial connects to a replica, to which there may be tens of thousands of connections, open or recently closed.
//
// Linux chooses among half of its ephemeral ports first, and does not reuse one for 60 s after we have closed it. Once that
// half is taken, each connection costs a search of milliseconds. So Dial names a port of the other half. The kernel reuses such
// a port at once, and its own half stays free for other programs.
func Dial(ctx context.Context, address string) (*net.TCPConn, error) {
	return sparePorts().dial(ctx, address)
}

// portSet lists local ports.
type portSet []uint16

var sparePorts = sync.OnceValue(func() portSet {
	ephemeral, err := readSysctl("/proc/sys/net/ipv4/ip_local_port_range")
	if err != nil {
		return nil // the kernel chooses
	}
	reserved, err := readSysctl("/proc/sys/net/ipv4/ip_local_reserved_ports")
	if err != nil {
		return nil
	}
	return parseSparePorts(ephemeral, reserved)
})

// readSysctl uses a single read, because the kernel ends the list of reserved ports after the first one.
func readSysctl(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text := make([]byte, 256<<10) // more than the longest list of ports
	n, err := f.Read(text)
	return string(text[:n]), err
}

// parseSparePorts returns the ephemeral ports that connect takes last, without the reserved ones. These are a list such as
// "8080,9000-9009". The result is empty if either text is malformed.
func parseSparePorts(ephemeral, reserved string) portSet {
	var low, high int
	if _, err := fmt.Sscan(ephemeral, &low, &high); err != nil {
		return nil
	}
	var ports portSet
	for port := low + 1; port <= high; port += 2 {
		ports = append(ports, uint16(port))
	}
	for span := range strings.FieldsSeq(strings.ReplaceAll(reserved, ",", " ")) {
		var first, last uint16
		switch n, _ := fmt.Sscanf(span, "%d-%d", &first, &last); n {
		case 0:
			return nil
		case 1:
			last = first
		}
		ports = slices.DeleteFunc(ports, func(port uint16) bool { return first <= port && port <= last })
	}
	return ports
}

func (s portSet) dial(ctx context.Context, address string) (*net.TCPConn, error) {
	for range min(portAttempts, len(s)) {
		port := int(s[rand.N(len(s))])
		if strings.HasSuffix(address, ":"+strconv.Itoa(port)) { // on loopback, the socket could connect to itself
			continue
		}
		conn, err := dialWith(ctx, net.Dialer{LocalAddr: &net.TCPAddr{Port: port}, Control: shareLocalPort}, address)
		if !errors.Is(err, syscall.EADDRINUSE) && !errors.Is(err, syscall.EADDRNOTAVAIL) {
			return conn, err
		}
	}
	return dialWith(ctx, net.Dialer{}, address)
}

func dialWith(ctx context.Context, d net.Dialer, address string) (*net.TCPConn, error) {
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return conn.(*net.TCPConn), nil
}

// shareLocalPort lets connections to different replicas have the same local port.
func shareLocalPort(_, _ string, c syscall.RawConn) error {
	var failure error
	err := c.Control(func(fd uintptr) {
		failure = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	})
	return errors.Join(err, failure)
}
