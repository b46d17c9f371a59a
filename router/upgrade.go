package router

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"net/http"

	"paas/router/upstream"
	"paas/router/wire"
)

// upgrade turns an extended CONNECT into an HTTP/1 upgrade request. Browsers open WebSockets on their HTTP/2 connection
// (RFC 8441), but apps support only the older handshake.
func (st *stream) upgrade(protocol string) {
	st.method, st.ex.upgrade = http.MethodGet, true
	st.out = wire.AppendField(append(st.out, "Connection: Upgrade\r\n"...), []byte("Upgrade"), []byte(protocol))
	if protocol == "websocket" {
		var key [16]byte
		_, _ = rand.Read(key[:]) // never fails
		st.out = wire.AppendField(st.out, []byte("Sec-WebSocket-Key"), []byte(base64.StdEncoding.EncodeToString(key[:])))
	}
}

// tunnel copies bytes between the stream and a replica that accepted the upgrade, until either side closes.
func (st *stream) tunnel(c *upstream.Conn) bool {
	s := st.conn
	st.ex.status = http.StatusSwitchingProtocols
	s.mu.Lock()
	st.tunnelled = true
	if s.draining {
		st.cancel()
	}
	s.mu.Unlock()
	st.progress.stop() // upgraded connections have no idle timeout
	block := wire.AppendStatus(nil, http.StatusOK)
	for _, f := range c.Head().Fields {
		if c.Head().Passes(f) && !bytes.EqualFold(f.Name, []byte("Sec-WebSocket-Accept")) { // it belongs to a key that the client did not send
			block = wire.AppendPair(block, f.Name, f.Value)
		}
	}
	if st.send(block, nil, false) != nil {
		return false
	}
	uploaded := make(chan struct{})
	go func() {
		defer close(uploaded)
		st.upload(&upgradedBody{c.NetConn()})
	}()
	left := c.Detach()
	send := func(p []byte) error {
		st.ex.up.NoteTransfer()
		return st.send(nil, p, false)
	}
	if len(left) == 0 || send(left) == nil {
		_ = s.r.pump(send, c.NetConn()) // a read error ends the stream too, and a failed send fails again below
	}
	whole := st.send(nil, nil, true) == nil
	st.stop()
	c.Interrupt()
	<-uploaded
	return whole
}

// upgradedBody writes the client's bytes after an upgrade.
type upgradedBody struct{ net.Conn }

func (b *upgradedBody) end([]byte) error {
	closeWrite(b.Conn)
	return nil
}

// pump passes data from a connection to send until it ends. A quiet connection holds only a small buffer; a large one
// is borrowed during bursts. It returns nil at EOF, and otherwise the error of the read or of send.
func (r *Router) pump(send func([]byte) error, from io.Reader) error {
	var first [512]byte
	p := first[:]
	defer func() { r.lend.Put(p) }() // Put ignores first
	for {
		n, err := from.Read(p)
		if n > 0 {
			if err := send(p[:n]); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		switch full := n == len(p); {
		case full && len(p) == len(first):
			p = r.lend.Big()
		case !full && len(p) > len(first):
			r.lend.Put(p)
			p = first[:]
		}
	}
}

// closeWrite half-closes c, or closes it if that is not possible.
func closeWrite(c net.Conn) {
	if half, ok := c.(interface{ CloseWrite() error }); !ok || half.CloseWrite() != nil {
		_ = c.Close()
	}
}
