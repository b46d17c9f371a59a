package mesh

import (
	"net"
	"sync"
)

// Handover is a net.Listener for connections that a Port has accepted, for servers of the standard library. It is safe
// for concurrent use.
type Handover struct {
	addr  net.Addr
	conns chan net.Conn
	once  sync.Once
	gone  chan struct{} // closed by Close
}

// NewHandover returns a Handover that reports addr as its address.
func NewHandover(addr net.Addr) *Handover {
	return &Handover{addr: addr, conns: make(chan net.Conn), gone: make(chan struct{})}
}

// Give waits until conn is accepted. After Close it closes conn.
func (h *Handover) Give(conn net.Conn) {
	select {
	case h.conns <- conn:
	case <-h.gone:
		_ = conn.Close() // the server is shutting down
	}
}

// Accept waits for a connection from Give. It returns net.ErrClosed after Close.
func (h *Handover) Accept() (net.Conn, error) {
	select {
	case conn := <-h.conns:
		return conn, nil
	case <-h.gone:
		return nil, net.ErrClosed
	}
}

func (h *Handover) Close() error {
	h.once.Do(func() { close(h.gone) })
	return nil
}

// Addr returns the address that NewHandover was given.
func (h *Handover) Addr() net.Addr { return h.addr }
