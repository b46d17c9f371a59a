package router

import (
	"bytes"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"paas/router/socket"
	"paas/router/upstream"
	"paas/router/wire"
)

// tunnelDrainTime is how long a tunnel may deliver the last bytes of a peer that can no longer be written to.
const tunnelDrainTime = 10 * time.Second

// tunnel copies bytes both ways after a protocol upgrade. It takes over the exchange and the client's connection, and
// ends both when both directions have ended. While it is quiet, it has no goroutine and no buffer.
type tunnel struct {
	client   *http1Conn
	replica  *upstream.Conn
	up, down direction
	open     atomic.Int32 // directions
}

// direction is one half of a tunnel.
type direction struct {
	tunnel *tunnel
	from   *socket.Reader
	to     net.Conn
	early  []byte // read together with the head
	failed bool   // nothing more can be delivered
}

// upgrade relays a 101 response, and sets s.tunnel if the upgrade has succeeded.
func (s *http1Conn) upgrade(a reply) bool {
	c, ok := a.(*upstream.Conn)
	h := a.Head()
	if !ok || s.unread.Load() || !s.head.Upgrades || !h.Upgrades || !bytes.EqualFold(h.Get("upgrade"), s.head.Get("upgrade")) {
		return s.broken(a)
	}
	s.uploading.Wait()
	s.ex.status = h.Status
	out := append(append([]byte("HTTP/1.1 "), h.Line...), "\r\n"...)
	out = append(appendUpgrade(h.AppendResponse(out), h), "\r\n"...)
	_, err := s.write(append(out, c.Detach()...))
	s.enter(phaseUpgraded)
	if err != nil || s.r.clock.Draining() {
		return s.end(a, false)
	}
	s.progress.stop() // upgraded connections have no idle timeout
	s.tunnel = &tunnel{client: s, replica: c}
	return false
}

func (t *tunnel) start() {
	s, replica := t.client, t.replica.NetConn()
	s.ex.agent = printableAgent(s.head.Get("user-agent"))
	s.head = wire.Head{Method: bytes.Clone(s.head.Method), Target: bytes.Clone(s.head.Target)} // for the request log
	s.resume()
	t.up = direction{tunnel: t, from: s.r.poller.NewReader(s.conn), to: replica, early: bytes.Clone(s.buf[s.i:s.n])}
	t.down = direction{tunnel: t, from: s.r.poller.NewReader(replica), to: s.conn}
	s.r.lend.Put(s.buf)
	s.buf, s.raw, s.first, s.host = nil, nil, nil, hostInfo{}
	t.open.Store(2)
	s.progress.waitOn(t)
	go t.up.run()
	go t.down.run()
}

func (t *tunnel) Interrupt() {
	t.up.from.Interrupt()
	t.down.from.Interrupt()
	socket.StopWrites(t.up.to)
	socket.StopWrites(t.down.to)
}

// run copies until the source is quiet or has ended.
func (d *direction) run() {
	t := d.tunnel
	quiet, intact := d.copy()
	if quiet {
		d.from.Park(d.run)
		return
	}
	if !intact {
		t.Interrupt()
	}
	d.from.Close()
	if t.open.Add(-1) == 0 {
		s := t.client
		defer s.close()
		defer s.r.recoverPanic(s.conn)
		s.end(t.replica, false)
		s.finish()
	}
}

// copy forwards data and the end of the stream. intact reports whether the other direction can go on.
func (d *direction) copy() (quiet, intact bool) {
	s := d.tunnel.client
	defer s.r.recoverPanic(s.conn)
	if len(d.early) > 0 {
		_ = d.write(d.early) // only writes to the client return an error
	}
	d.early = nil
	switch err := s.r.pump(d.write, d.from); {
	case errors.Is(err, socket.ErrQuiet):
		return true, true
	case err != nil && d == &d.tunnel.down: // the client may not have received the replica's last bytes yet
		socket.StopWrites(d.to)
		d.noteError(err)
		return false, true
	case err != nil:
		return false, d.failed
	}
	err := errors.ErrUnsupported
	if half, ok := d.to.(interface{ CloseWrite() error }); ok {
		err = half.CloseWrite()
	}
	d.noteError(err)
	return false, !errors.Is(err, errors.ErrUnsupported)
}

// write discards the client's bytes once the replica is gone. Closing a socket with unread data would reset it, and
// drop what the kernel has yet to send to the client.
func (d *direction) write(p []byte) (err error) {
	if !d.failed {
		_, err = d.to.Write(p)
		d.noteError(err)
	}
	if d == &d.tunnel.up {
		return nil
	}
	d.tunnel.client.ex.up.NoteTransfer()
	return err
}

// noteError starts tunnelDrainTime at the first error.
func (d *direction) noteError(err error) {
	if err != nil && !d.failed {
		d.failed = true
		d.tunnel.client.limit(tunnelDrainTime)
	}
}
