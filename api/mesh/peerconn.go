package mesh

import (
	"net"
	"sync"
)

// PeerConn is the connection of a node whose certificate was checked. It hides TLS from net/http, which would look for
// a protocol of its own behind the ALPN.
type PeerConn struct {
	net.Conn
	Peer   Peer
	closed func()
}

func (c *PeerConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

// GivePeer is like Give, but Accept returns a *PeerConn. It waits until that is closed, so that the Port can close the
// connection if its node is removed.
func (h *Handover) GivePeer(conn net.Conn, peer Peer) {
	closed := make(chan struct{})
	h.Give(&PeerConn{conn, peer, sync.OnceFunc(func() { close(closed) })})
	<-closed
}
