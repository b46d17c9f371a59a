package mesh

import (
	"net"
	"time"

	"github.com/hashicorp/yamux"
)

// muxConn is the connection below a multiplexer. Its owner must end both with shutDown.
//
// In yamux 0.1.2, the readers of streams spin from the start of Session.Close until it has closed the connection and
// its receive loop has ended. With thousands of sessions that takes all CPU time, which ends more sessions. So Close
// must not block, and is best called by the receive loop itself.
type muxConn struct{ net.Conn }

// Close only makes reads and writes fail.
func (c muxConn) Close() error { return c.SetDeadline(time.Unix(1, 0)) }

// shutDown ends mux and closes the connection. It may be called more than once.
func (c muxConn) shutDown(mux *yamux.Session) {
	_ = c.Conn.Close() // the session has its own error
	<-mux.CloseChan()  // the receive loop fails, and closes the session
	_ = mux.Close()    // it waits for that, and returns no error
}
