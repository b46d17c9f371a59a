package router

import (
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"paas/router/access"
	"paas/router/socket"
	"paas/router/wire"
)

// http1Conn is a client's HTTP/1 connection. One goroutine reads a request, forwards it and writes the response, in a
// loop. A second goroutine exists only while a request body is streamed.
type http1Conn struct {
	r    *Router
	conn net.Conn // including TLS
	fd   int32    // file descriptor, or -1
	sni  string   // lower-case server name from the handshake
	// secure is set on the TLS port. The plain port forwards only a few requests.
	secure bool
	peer   peer

	until    atomic.Int64 // hard deadline of the connection; 0 means none
	progress progressTimer

	mu       sync.Mutex
	phase    phase         // guarded by mu
	lastCall time.Duration // during shutdown, the deadline for another request; guarded by mu

	first *[512]byte // read buffer while idle, when no pooled buffer is held
	buf   []byte     // pooled; held only while it has data
	i, n  int        // the unread bytes of buf
	raw   []byte     // the head of the request
	head  wire.Head
	ex    exchange
	host  hostInfo

	tunnel *tunnel // nil before an upgrade

	uploading sync.WaitGroup
	unread    atomic.Bool // part of the request body is still to come
	halted    atomic.Bool // the rest of the body is unwanted, and reading has stopped
	after     []byte      // bytes read beyond the body: the start of the next request
}

// phase determines how a connection is closed during shutdown.
type phase uint8

const (
	phaseIdle     phase = iota // waiting for a request
	phaseBusy                  // serving a request
	phaseUpgraded              // switched to another protocol
)

// hostInfo caches the parsed host of a connection's previous request, since the next one usually has the same.
type hostInfo struct {
	raw             string // as the client wrote it
	host, authority string
	ok              bool
	forwarded       []byte // the forwarding headers for this host
}

// peer is the other end of a connection.
type peer struct {
	text    string // its address, without the port
	addr    netip.Addr
	trusted bool // it is a trusted proxy
}

func (r *Router) peerOf(c interface{ RemoteAddr() net.Addr }) peer {
	remote := c.RemoteAddr()
	if remote == nil {
		return peer{}
	}
	addr, ok := access.ParseAddr(remote.String())
	if !ok {
		return peer{text: remote.String()}
	}
	return peer{text: addr.String(), addr: addr, trusted: r.trusted().Trusts(addr)}
}

// serveSecure serves a TLS connection whose handshake named sni.
func (r *Router) serveSecure(c net.Conn, sni string) {
	r.serveHTTP1(&http1Conn{r: r, conn: c, sni: sni, secure: true})
}

// servePlain serves a connection to the plain port.
func (r *Router) servePlain(c net.Conn) { r.serveHTTP1(&http1Conn{r: r, conn: c}) }

// serveHTTP1 serves requests sequentially, and then closes the connection or leaves it to its tunnel.
func (r *Router) serveHTTP1(s *http1Conn) {
	c := s.conn
	s.peer, s.fd = r.peerOf(c), int32(socket.FD(c))
	s.progress.limits, s.first = &r.limits, new([512]byte)
	s.limit(r.limits.Header)
	s.lastCall = r.clock.Now() + firstRequestTime
	r.clock.Add(s)
	s.serveAll()
	if s.tunnel != nil {
		s.tunnel.start()
		return
	}
	s.close()
}

func (s *http1Conn) close() {
	s.r.lend.Put(s.buf)
	_ = s.conn.SetDeadline(time.Now().Add(time.Second)) // for the TLS close_notify
	s.r.active.Add(1)                                   // Run waits for a tunnel only while the sweeper has it
	defer s.r.active.Done()
	s.r.clock.Remove(s)
	_ = s.conn.Close()
}

func (s *http1Conn) serveAll() {
	defer s.r.recoverPanic(s.conn)
	wait := s.r.limits.Header
	if s.sni != "" { // browsers and connection pools make handshakes in advance
		wait = s.r.limits.KeepAlive
	}
	for ; s.next(wait) && s.exchange(); wait = s.r.limits.KeepAlive {
	}
}

// limit sets the hard deadline to d from now.
func (s *http1Conn) limit(d time.Duration) { s.until.Store(int64(s.r.clock.Now() + d)) }

// enter moves the connection to another phase.
func (s *http1Conn) enter(p phase) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p == phaseIdle && s.phase == phaseBusy {
		s.lastCall = s.r.clock.Now() + nextRequestTime
	}
	s.phase = p
	if p == phaseIdle && s.r.clock.Draining() {
		s.until.Store(int64(s.lastCall))
	}
}

func (s *http1Conn) Check(now time.Duration) int32 {
	if until := s.until.Load(); until != 0 && int64(now) >= until {
		s.Abort()
		return -1
	}
	if why := s.progress.check(now); why != notEnded {
		s.expire(why)
		return -1
	}
	if s.progress.pollDue(now) {
		return s.fd
	}
	return -1
}

// expire ends the current exchange after a timeout. It leaves time to send an error page, unless the client has stopped
// reading.
func (s *http1Conn) expire(why cause) {
	if !s.progress.end(why) {
		return
	}
	if why == endedIdle {
		s.r.counters.timeouts.Add(1)
	} else if why != endedLate {
		s.r.counters.slowClients.Add(1)
	}
	if why == endedSlowRead {
		s.Abort()
		return
	}
	s.limit(s.r.limits.Header)
	_ = s.conn.SetReadDeadline(socket.PastDeadline()) // stops an upload
}

func (s *http1Conn) Hangup() {
	if s.progress.end(endedGone) {
		s.Abort()
	}
}

func (s *http1Conn) Drain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch s.phase {
	case phaseIdle:
		s.until.Store(int64(s.lastCall))
	case phaseUpgraded:
		s.Abort()
	}
}

func (s *http1Conn) Abort() {
	s.progress.end(endedGone)
	_ = s.conn.SetDeadline(socket.PastDeadline())
}

// next reads a request head, whose first byte must arrive within wait.
func (s *http1Conn) next(wait time.Duration) bool {
	s.resume()
	if s.i == s.n && !s.awaitRequest(wait) {
		return false
	}
	s.limit(s.r.limits.Header)
	for skipped, seen := false, 0; ; {
		if !skipped && s.n-s.i >= 2 && string(s.buf[s.i:s.i+2]) == "\r\n" { // one empty line is allowed (RFC 9112, 2.2)
			s.i, skipped, seen = s.i+2, true, 0
		}
		if n := wire.HeadEnd(s.buf[s.i:s.n], seen); n > 0 {
			s.raw = s.buf[s.i : s.i+n]
			if s.head.ParseRequest(s.raw) != nil {
				return s.refuseHead(failBadRequest)
			}
			s.i += n
			return true
		}
		seen = s.n - s.i
		if s.n == len(s.buf) && !s.grow() {
			s.head = wire.Head{} // it still holds the previous request
			return s.refuseHead(failLargeHead)
		}
		n, err := s.conn.Read(s.buf[s.n:])
		s.n += n
		if err != nil {
			return false
		}
	}
}

// resume moves the bytes that followed the previous request body into buf.
func (s *http1Conn) resume() {
	if len(s.after) == 0 {
		return
	}
	if len(s.after) > len(s.buf) {
		s.r.lend.Put(s.buf)
		s.buf = s.r.lend.Big()
	}
	s.i, s.n, s.after = 0, copy(s.buf, s.after), nil
}

// awaitRequest waits for the first byte of a request.
func (s *http1Conn) awaitRequest(wait time.Duration) bool {
	s.r.lend.Put(s.buf)
	s.buf, s.i, s.n = nil, 0, 0
	s.limit(wait)
	s.enter(phaseIdle)
	n, err := s.conn.Read(s.first[:])
	if err != nil {
		return false
	}
	s.enter(phaseBusy)
	s.buf = s.r.lend.Small()
	s.n = copy(s.buf, s.first[:n])
	return true
}

// refuseHead rejects a request that cannot be parsed. The connection is unusable afterwards.
func (s *http1Conn) refuseHead(f failure) bool {
	s.ex = exchange{}
	s.unread.Store(true)
	s.refuse(f)
	return false
}

// grow makes room for more of a head.
func (s *http1Conn) grow() bool {
	if s.i > 0 {
		s.i, s.n = 0, copy(s.buf, s.buf[s.i:s.n])
		return true
	}
	if len(s.buf) >= min(wire.Big, s.r.limits.HeaderBytes+4<<10) {
		return false
	}
	b := s.r.lend.Big()
	copy(b, s.buf[:s.n])
	s.r.lend.Put(s.buf)
	s.buf = b
	return true
}
