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

// client1 is the HTTP/1 connection of a client. One goroutine reads a request, asks a replica
// and writes the answer, and then does the same for the next one. A second one exists only
// while a request's body is streamed.
type client1 struct {
	r    *Router
	conn net.Conn // with its TLS
	fd   int32    // its socket, or -1
	sni  string   // that the handshake named, lower-case
	// secure says that the client speaks TLS; the plain port answers few requests itself.
	secure bool
	peer   peer

	until atomic.Int64 // when the connection is cut whatever it does; 0: never
	pace  pace

	mu       sync.Mutex
	phase    phase         // guarded by mu
	lastCall time.Duration // until when a router that ends waits for a request; guarded by mu

	first [512]byte // an idle connection reads into it, and holds no buffer
	buf   []byte    // lent while there is something in it
	i, n  int       // the unread bytes of buf
	raw   []byte    // the head of the request
	head  wire.Head
	ex    exchange
	named naming

	uploading sync.WaitGroup
	unread    atomic.Bool // more of the request's body is to come
	halted    atomic.Bool // and is not wanted: nothing more is read from the connection
	after     []byte      // came behind that body: the beginning of the next request
}

// phase tells a router that ends whether it may close a connection.
type phase uint8

const (
	phaseIdle     phase = iota // waits for a request
	phaseBusy                  // has one
	phaseUpgraded              // speaks another protocol
)

// naming is the host that the last request on a connection was for: the next one is mostly for
// the same.
type naming struct {
	raw             string // as the client wrote it
	host, authority string
	ok              bool
	forwarded       []byte // lines that say where its requests come from
}

// peer is the other end of a connection.
type peer struct {
	text    string // its address, without the port
	addr    netip.Addr
	trusted bool // it is a proxy whose word counts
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
	return peer{text: addr.String(), addr: addr, trusted: r.config.Trusted.Trusts(addr)}
}

// serveSecure answers the requests of a connection whose handshake named sni.
func (r *Router) serveSecure(c net.Conn, sni string) {
	r.serve1(&client1{r: r, conn: c, sni: sni, secure: true})
}

// servePlain answers the requests of a connection to the plain port.
func (r *Router) servePlain(c net.Conn) { r.serve1(&client1{r: r, conn: c}) }

// serve1 answers requests one after the other. It closes the connection.
func (r *Router) serve1(s *client1) {
	c := s.conn
	s.peer, s.fd = r.peerOf(c), int32(socket.FD(c))
	s.pace.limits = &r.limits
	s.limit(r.limits.Header)
	s.lastCall = r.clock.Now() + firstRequestTime
	r.clock.Add(s)
	s.answerAll()
	r.lend.Put(s.buf)
	_ = c.SetDeadline(time.Now().Add(time.Second)) // for TLS's good-bye
	r.clock.Remove(s)
	_ = c.Close()
}

func (s *client1) answerAll() {
	defer s.r.survive(s.conn)
	for wait := s.r.limits.Header; s.next(wait) && s.exchange(); wait = s.r.limits.KeepAlive {
	}
}

// limit cuts the connection after d.
func (s *client1) limit(d time.Duration) { s.until.Store(int64(s.r.clock.Now() + d)) }

// enter moves the connection to another phase.
func (s *client1) enter(p phase) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p == phaseIdle && s.phase == phaseBusy {
		s.lastCall = s.r.clock.Now() + nextRequestTime
	}
	if s.phase = p; p == phaseIdle && s.r.clock.Draining() {
		s.until.Store(int64(s.lastCall))
	}
}

func (s *client1) Check(now time.Duration) int32 {
	if until := s.until.Load(); until != 0 && int64(now) >= until {
		s.Abort()
		return -1
	}
	if why := s.pace.judge(now); why != notEnded {
		s.give(why)
		return -1
	}
	if s.pace.silent(now) {
		return s.fd
	}
	return -1
}

// give ends the exchange that is under way. There is time left to tell the client why, unless it
// takes nothing.
func (s *client1) give(why cause) {
	if !s.pace.end(why) {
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
	_ = s.conn.SetReadDeadline(socket.PastDeadline()) // an upload ends
}

func (s *client1) Hangup() {
	if s.pace.end(endedGone) {
		s.Abort()
	}
}

func (s *client1) Drain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch s.phase {
	case phaseIdle:
		s.until.Store(int64(s.lastCall))
	case phaseUpgraded:
		s.Abort()
	}
}

func (s *client1) Abort() {
	s.pace.end(endedGone)
	_ = s.conn.SetDeadline(socket.PastDeadline())
}

// next reads the head of a request, whose first byte has to come within wait.
func (s *client1) next(wait time.Duration) bool {
	s.resume()
	if s.i == s.n && !s.first1(wait) {
		return false
	}
	s.limit(s.r.limits.Header)
	for skipped, seen := false, 0; ; {
		if !skipped && s.n-s.i >= 2 && string(s.buf[s.i:s.i+2]) == "\r\n" { // one empty line is forgiven (RFC 9112, 2.2)
			s.i, skipped, seen = s.i+2, true, 0
		}
		if n := wire.HeadEnd(s.buf[s.i:s.n], seen); n > 0 {
			s.raw = s.buf[s.i : s.i+n]
			if s.head.ParseRequest(s.raw) != nil {
				s.r.counters.ambiguous.Add(1)
				return s.refuseHead(failBadRequest)
			}
			s.i += n
			return true
		}
		seen = s.n - s.i
		if s.n == len(s.buf) && !s.grow() {
			s.head = wire.Head{} // was that of the last request
			return s.refuseHead(failLargeHead)
		}
		n, err := s.conn.Read(s.buf[s.n:])
		if s.n += n; err != nil {
			return false
		}
	}
}

// resume goes on with what came behind the last request's body.
func (s *client1) resume() {
	if len(s.after) == 0 {
		return
	}
	if len(s.after) > len(s.buf) {
		s.r.lend.Put(s.buf)
		s.buf = s.r.lend.Big()
	}
	s.i, s.n, s.after = 0, copy(s.buf, s.after), nil
}

// first1 waits for the first byte of a request.
func (s *client1) first1(wait time.Duration) bool {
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

// refuseHead answers a request that cannot be read. Nothing after it can be, either.
func (s *client1) refuseHead(f failure) bool {
	s.ex = exchange{}
	s.unread.Store(true)
	s.refuse(f)
	return false
}

// grow makes room for more of a head.
func (s *client1) grow() bool {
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
