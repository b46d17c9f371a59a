package mesh

import (
	"encoding/binary"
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

const (
	// A yamux frame has a header with its type at offset 1, and its length at offset 8. Only data frames have a body.
	muxHeaderBytes = 12
	muxTypeData    = 0
	// maxJoinedBytes is the largest body that is worth a copy: with its header, it fills one TLS record.
	maxJoinedBytes = 16<<10 - muxHeaderBytes
)

// frameJoiner writes the header and the body of a small frame together. yamux writes them separately, from one
// goroutine, which costs each heartbeat a second TLS record, packet and wake-up of the leader.
type frameJoiner struct {
	muxConn
	header  []byte // held back until the body arrives
	missing int    // bytes of the current frame's body
}

func (j *frameJoiner) Write(p []byte) (int, error) {
	if j.missing > 0 {
		j.missing -= len(p)
	} else if len(p) == muxHeaderBytes && p[1] == muxTypeData {
		if j.missing = int(binary.BigEndian.Uint32(p[8:])); j.missing > 0 && j.missing <= maxJoinedBytes {
			j.header = append(make([]byte, 0, len(p)+j.missing), p...)
			return len(p), nil
		}
	}
	if j.header == nil {
		return j.muxConn.Write(p)
	}
	n, err := j.muxConn.Write(append(j.header, p...))
	j.header = nil
	return max(0, n-muxHeaderBytes), err
}
