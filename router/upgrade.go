package router

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"net"
	"net/http"

	"paas/router/upstream"
	"paas/router/wire"
)

// upgrade asks for another protocol as HTTP/1 does: browsers open WebSockets on the HTTP/2
// connection that they have (RFC 8441), and apps know the older way only.
func (st *stream) upgrade(protocol string) {
	st.method, st.ex.upgrade = http.MethodGet, true
	st.out = wire.AppendField(append(st.out, "Connection: Upgrade\r\n"...), []byte("Upgrade"), []byte(protocol))
	if protocol == "websocket" {
		var key [16]byte
		_, _ = rand.Read(key[:]) // never fails
		st.out = wire.AppendField(st.out, []byte("Sec-WebSocket-Key"), []byte(base64.StdEncoding.EncodeToString(key[:])))
	}
}

// tunnel joins the stream and a replica that has agreed, until either ends.
func (st *stream) tunnel(c *upstream.Conn) bool {
	s := st.conn
	st.ex.status = http.StatusSwitchingProtocols
	s.mu.Lock()
	st.tunnelled = true
	if s.leaving {
		st.cancel()
	}
	s.mu.Unlock()
	st.pace.stop() // it may be silent
	block := wire.AppendStatus(nil, http.StatusOK)
	for _, f := range c.Head().Fields {
		if c.Head().Passes(f) && !bytes.EqualFold(f.Name, []byte("Sec-WebSocket-Accept")) { // the answer to a key that the client did not send
			block = wire.AppendPair(block, f.Name, f.Value)
		}
	}
	if st.send(block, nil, false) != nil {
		return false
	}
	uploaded := make(chan struct{})
	go func() {
		defer close(uploaded)
		st.upload(&joinedBody{c.NetConn()})
	}()
	left := c.TakeBuffered()
	send := func(p []byte) error { return st.send(nil, p, false) }
	whole := (len(left) == 0 || send(left) == nil) && s.r.pump(send, c.NetConn()) == nil && st.send(nil, nil, true) == nil
	st.stop()
	c.Interrupt()
	<-uploaded
	return whole
}

// joinedBody writes what a client sends after an upgrade.
type joinedBody struct{ net.Conn }

func (b *joinedBody) end([]byte) error {
	closeWrite(b.Conn)
	return nil
}

// pump sends on what comes until it ends. A connection that is silent holds little memory: a
// large buffer is lent when much comes at once.
func (r *Router) pump(send func([]byte) error, from net.Conn) error {
	var first [512]byte
	p := first[:]
	defer func() { r.lend.Put(p) }() // which ignores first
	for {
		n, err := from.Read(p)
		if n > 0 {
			if err := send(p[:n]); err != nil {
				return err
			}
		}
		if err != nil {
			return nil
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

// join sends what comes from one connection to another one, and tells it of the end.
func (r *Router) join(to, from net.Conn) {
	if r.pump(func(p []byte) error { _, err := to.Write(p); return err }, from) != nil {
		_ = from.Close()
		return
	}
	closeWrite(to)
}

// closeWrite says that nothing more will be sent.
func closeWrite(c net.Conn) {
	if half, ok := c.(interface{ CloseWrite() error }); !ok || half.CloseWrite() != nil {
		_ = c.Close()
	}
}
