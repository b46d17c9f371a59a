package memnet

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"syscall"
)

// backlog is the number of connections that a listener holds until they are accepted.
const backlog = 128

// Network connects dialers to listeners by address. The zero value is an empty network.
type Network struct {
	mu        sync.Mutex
	listeners map[string]*listener
	dials     uint16 // numbers the ports of clients
}

// Listen is like net.Listen. It does not choose a port, and ignores the kind of network.
func (n *Network) Listen(network, address string) (net.Listener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[address] != nil {
		return nil, &net.OpError{Op: "listen", Net: network, Addr: parseAddr(address), Err: syscall.EADDRINUSE}
	}
	if n.listeners == nil {
		n.listeners = map[string]*listener{}
	}
	l := &listener{network: n, address: address, queue: make(chan net.Conn, backlog)}
	n.listeners[address] = l
	return l, nil
}

// Dial is like net.Dialer.DialContext. Connections come from 127.0.0.1.
func (n *Network) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if err := ctx.Err(); err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Addr: parseAddr(address), Err: err}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[address]
	if l == nil || len(l.queue) == backlog {
		return nil, &net.OpError{Op: "dial", Net: network, Addr: parseAddr(address), Err: syscall.ECONNREFUSED}
	}
	n.dials++
	client, server := pipe(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: int(n.dials)}, l.Addr())
	l.queue <- server
	return client, nil
}

func parseAddr(address string) net.Addr {
	if a, err := netip.ParseAddrPort(address); err == nil {
		return net.TCPAddrFromAddrPort(a)
	}
	return &net.UnixAddr{Name: address, Net: "unix"}
}

type listener struct {
	network *Network
	address string
	queue   chan net.Conn // sent to and closed under network.mu
}

func (l *listener) Addr() net.Addr { return parseAddr(l.address) }

func (l *listener) Accept() (net.Conn, error) {
	if c, ok := <-l.queue; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.network.listeners[l.address] != l {
		return net.ErrClosed
	}
	delete(l.network.listeners, l.address)
	close(l.queue)
	for c := range l.queue {
		_ = c.Close() // it was open
	}
	return nil
}
