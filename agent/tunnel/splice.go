package tunnel

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"paas/agent/carrier"
	"paas/internal/wait"
)

// drainTime is how long a router may take to receive what a container sent before its connection broke.
const drainTime = 10 * time.Second

// splice copies both ways until both sides have finished, or one fails. It supports half-close.
func (t *Server) splice(ctx context.Context, near *tls.Conn, container carrier.Conn) {
	raw := near.NetConn()
	broken := func() { // both see a reset, as they would without the tunnel
		reset(raw)
		reset(container)
	}
	stop := context.AfterFunc(ctx, broken)
	defer stop()
	app, copied := &containerWriter{Conn: container}, make(chan struct{})
	var up sync.WaitGroup
	up.Go(func() {
		if t.copy(app, near) != nil || app.CloseWrite() != nil {
			if app.failed.Load() {
				drain(ctx, raw, copied)
			}
			broken()
			return
		}
		// After TLS close_notify only the TCP close can follow, which means that the router has stopped reading too.
		_, _ = raw.Read(make([]byte, 1))
		_ = container.Close()
	})
	err := t.copy(near, container)
	close(copied)
	if err != nil || app.wasReset() || near.CloseWrite() != nil {
		drain(ctx, raw, copied)
		broken()
	}
	resetOnClose(raw, false) // a reset would discard the end of the response
	up.Wait()
}

// containerWriter records whether a container has stopped accepting data.
type containerWriter struct {
	carrier.Conn
	writing sync.Mutex // held during a write, until failed has its result
	failed  atomic.Bool
}

func (w *containerWriter) Write(p []byte) (int, error) {
	w.writing.Lock()
	defer w.writing.Unlock()
	n, err := w.Conn.Write(p)
	w.failed.Store(err != nil)
	return n, err
}

func (w *containerWriter) CloseWrite() error {
	err := w.Conn.CloseWrite()
	w.failed.Store(err != nil)
	return err
}

// wasReset reports whether an EOF from the container hides a reset. The kernel reports that only once, and possibly to a
// write that has yet to return. A closed socket alone proves nothing: a keepalive also gets a reset if the container has
// closed normally, and a slow client keeps the end of its response waiting.
func (w *containerWriter) wasReset() bool {
	if tcpInfo(w.Conn).State == unix.BPF_TCP_CLOSE { // no write can block now
		w.writing.Lock()
		defer w.writing.Unlock()
	}
	return w.failed.Load()
}

// drain waits up to drainTime until copied is closed and the peer has all that was written to conn. A reset
// would discard the rest, such as the response of an app that refused an upload.
func drain(ctx context.Context, conn net.Conn, copied <-chan struct{}) {
	ctx, cancel := context.WithTimeout(ctx, drainTime)
	defer cancel()
	select {
	case <-copied:
	case <-ctx.Done():
	}
	for hasUndelivered(conn) {
		if wait.Sleep(ctx, 10*time.Millisecond) != nil {
			return
		}
	}
}

func hasUndelivered(conn net.Conn) bool {
	info := tcpInfo(conn)
	return info.State != unix.BPF_TCP_CLOSE && (info.Notsent_bytes > 0 || info.Unacked > 0)
}

// tcpInfo returns the kernel's state of conn, or the zero value if conn is closed or is no plain TCP connection.
func tcpInfo(conn net.Conn) (info unix.TCPInfo) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return info
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // fails only on a closed connection
			if got, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
				info = *got
			}
		})
	}
	return info
}

// copy is io.Copy with a pooled buffer.
func (t *Server) copy(to io.Writer, from io.Reader) error {
	buf := t.buffers.Get().(*[]byte)
	defer t.buffers.Put(buf)
	// The wrappers hide ReadFrom and WriteTo, which would bypass the buffer.
	_, err := io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{from}, *buf)
	return err
}

// reset closes a connection such that the other side sees that it broke.
func reset(conn net.Conn) {
	resetOnClose(conn, true)
	_ = conn.Close() // an error changes nothing
}

// resetOnClose sets whether closing conn sends RST instead of FIN, also when this process is killed. crypto/tls reports
// a FIN between records as io.EOF, so the router would blame the replica for it and not retry the request.
// The price is that a kill also discards the unsent end of a response.
func resetOnClose(conn net.Conn, on bool) {
	linger := -1
	if on {
		linger = 0
	}
	if socket, ok := conn.(carrier.Conn); ok {
		_ = socket.SetLinger(linger) // fails only on a closed connection
	}
}
