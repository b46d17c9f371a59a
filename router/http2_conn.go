package router

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"paas/router/socket"
	"paas/router/wire"
)

const (
	maxStreams   = 250
	streamWindow = 512 << 10 // per request body: 5 MB/s at a round trip of 100 ms
	clientWindow = 1 << 20   // for all bodies of a connection; bounds its memory
	maxBlock     = 32 << 10  // decoded size of a header block
	maxUnsent    = 64 << 10  // unsent response bytes per connection
	maxFrame     = 16 << 10
	maxWindow    = 1<<31 - 1 // RFC 9113, 6.9.1
	// pingAfter is how long a client with requests in flight may be silent before it is pinged. If it stays silent for
	// Limits.Idle more, the connection is closed.
	pingAfter = 15 * time.Second
)

// http2Conn is a client's HTTP/2 connection. One goroutine reads frames, and each stream has a goroutine that forwards
// its request. Streams append their frames to out; the first one writes, including the frames that others add
// meanwhile.
type http2Conn struct {
	r    *Router
	conn net.Conn // including TLS; nil for HTTP/3
	sni  string
	peer peer
	host hostInfo // used only by the reader

	lastCall time.Duration // during shutdown, the deadline for the first request

	until     atomic.Int64 // deadline of the connection while it has no requests; 0 means none
	lastFrame atomic.Int64 // when the last frame came
	writing   atomic.Int64 // when the current write began, or 0
	pinged    atomic.Bool  // a ping was sent after the last frame

	fr      *http2.Framer
	dec     *hpack.Decoder
	decoder headerDecoder // the head that is being decoded

	mu          sync.Mutex
	room        sync.Cond // signaled when a window grows or out shrinks
	out         []byte    // frames
	flushing    bool
	queued      bool // a goroutine is about to flush
	dead        error
	sentHeaders bool // a header block has been sent
	draining    bool // no stream after last is served
	streams     map[uint32]*stream
	newest      *stream // tail of the list of streams that have not started, or nil
	last        uint32  // the highest stream ID that the client has opened
	unanswered  int     // streams with an incomplete response; a reset does not free a slot
	running     int     // streams with a goroutine, which briefly outlives the response
	resets      int     // streams reset before their response, decaying within about a second
	window      int64   // the client's connection window
	initial     int64   // the client's initial stream window
	mostCredit  int64   // no stream has more credit
	frame       int     // the client's maximum frame size
	taken       int64   // bytes of clientWindow in use
	early       [maxStreams]uint32
	earlyAt     int // next index in early, a ring of streams that the router ended first
}

// serveHTTP2 serves a connection, and then closes it.
func (r *Router) serveHTTP2(c *tls.Conn, sni string) {
	s := &http2Conn{r: r, conn: c, sni: sni, peer: r.peerOf(c), streams: map[uint32]*stream{}, window: 65535,
		initial: 65535, frame: maxFrame}
	s.room.L = &s.mu
	s.out = wire.AppendSettings(s.out, [2]uint32{uint32(http2.SettingMaxConcurrentStreams), maxStreams},
		[2]uint32{uint32(http2.SettingInitialWindowSize), streamWindow}, [2]uint32{uint32(http2.SettingMaxHeaderListSize), maxBlock},
		[2]uint32{uint32(http2.SettingEnableConnectProtocol), 1})
	s.out = wire.AppendNumber(s.out, wire.FrameWindow, 0, clientWindow-65535)
	s.until.Store(int64(r.clock.Now() + r.limits.Header))
	s.lastCall = r.clock.Now() + firstRequestTime
	r.clock.Add(s)
	if s.end(s.serveFrames()) {
		linger(c, 4*maxFrame)
	}
	_ = c.SetDeadline(time.Now().Add(time.Second)) // for the TLS close_notify
	r.clock.Remove(s)
	_ = c.Close()
}

// serveFrames handles the client's frames until the connection ends.
func (s *http2Conn) serveFrames() error {
	defer s.r.recoverPanic(s.conn)
	if err := s.greet(); err != nil {
		return err
	}
	return s.read()
}

// greet exchanges the prefaces (RFC 9113, 3.4).
func (s *http2Conn) greet() error {
	s.dec = hpack.NewDecoder(4096, func(f hpack.HeaderField) { s.decoder.field(f) })
	s.dec.SetMaxStringLength(maxBlock)
	in := bufio.NewReaderSize(s.conn, 4096)
	var preface [len(http2.ClientPreface)]byte
	if _, err := io.ReadFull(in, preface[:]); err != nil {
		return err
	}
	if string(preface[:]) != http2.ClientPreface {
		return http2.ConnectionError(http2.ErrCodeProtocol)
	}
	s.fr = http2.NewFramer(io.Discard, in)
	s.fr.SetReuseFrames()
	s.fr.SetMaxReadFrameSize(maxFrame)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.flushSoon()
	return nil
}

// end sends GOAWAY after an error and waits for the streams. It reports whether the client must still read a GOAWAY,
// and may still be sending.
func (s *http2Conn) end(err error) (told bool) {
	code := http2.ErrCodeNo
	if broken, ok := errors.AsType[http2.ConnectionError](err); ok {
		code = http2.ErrCode(broken)
	} else if errors.Is(err, http2.ErrFrameTooLarge) {
		code = http2.ErrCodeFrameSize
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dead == nil && code != http2.ErrCodeNo {
		_ = s.conn.SetWriteDeadline(time.Now().Add(time.Second))
		s.out = wire.AppendGoAway(s.out, s.last, uint32(code))
		for s.flushing { // the flushing goroutine would stop once dead is set
			s.room.Wait()
		}
		s.flush()
	}
	s.dead = errors.Join(io.ErrClosedPipe, err)
	for _, st := range s.streams {
		st.cancel()
	}
	s.room.Broadcast()
	for s.running > 0 {
		s.room.Wait()
	}
	return code != http2.ErrCodeNo || s.draining
}

func (s *http2Conn) Check(now time.Duration) int32 {
	idle := int64(s.r.limits.Idle)
	if at := s.writing.Load(); at != 0 && int64(now)-at > idle {
		s.r.counters.slowClients.Add(1)
		s.Abort()
		return -1
	}
	s.mu.Lock()
	running := s.running
	s.resets -= (s.resets + 7) / 8
	for _, st := range s.streams {
		if why := st.progress.check(now); why != notEnded {
			st.expire(why)
		}
	}
	s.mu.Unlock()
	if s.r.clock.Draining() {
		s.Drain()
	}
	silent := int64(now) - s.lastFrame.Load()
	switch until := s.until.Load(); {
	case running == 0 && until != 0 && int64(now) >= until:
		s.goAway()
	case running > 0 && silent > int64(pingAfter)+idle:
		s.Abort()
	case running > 0 && silent > int64(pingAfter) && !s.pinged.Swap(true):
		s.sendFrames(append(wire.AppendFrame(nil, wire.FramePing, 0, 0, 8), "paas\x00\x00\x00\x00"...))
	}
	return -1 // the reader notices a disconnect
}

func (s *http2Conn) Hangup() {}

// Drain lets a new connection make its first request, because some clients do not retry that one.
func (s *http2Conn) Drain() {
	s.mu.Lock()
	fresh := s.last == 0 && s.r.clock.Now() < s.lastCall
	s.mu.Unlock()
	if !fresh {
		s.goAway()
	}
}

func (s *http2Conn) Abort() { _ = s.conn.SetDeadline(socket.PastDeadline()) }

// goAway sends GOAWAY and closes the connection after its streams have ended. Clients send later requests elsewhere.
func (s *http2Conn) goAway() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.draining || s.dead != nil {
		return
	}
	s.draining = true
	for _, st := range s.streams {
		if st.tunnelled {
			st.cancel()
		}
	}
	s.out = wire.AppendGoAway(s.out, s.last, uint32(http2.ErrCodeNo))
	s.flushSoon()
}

// closeIfDrained stops the reader once the last stream has ended and everything is written. If the last response waits
// for another goroutine's write, that goroutine calls it afterwards. The caller holds mu.
func (s *http2Conn) closeIfDrained() {
	if s.draining && s.running == 0 && !s.flushing && len(s.out) == 0 && s.conn != nil {
		_ = s.conn.SetReadDeadline(socket.PastDeadline())
	}
}

// sendFrames queues frames for sending.
func (s *http2Conn) sendFrames(frames []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out = append(s.out, frames...)
	s.flushSoon()
}

// read handles frames until the connection ends.
func (s *http2Conn) read() error {
	for {
		s.until.Store(int64(s.r.clock.Now() + s.r.limits.KeepAlive))
		f, err := s.fr.ReadFrame()
		s.lastFrame.Store(int64(s.r.clock.Now()))
		s.pinged.Store(false)
		switch {
		case s.flooded():
			return http2.ConnectionError(http2.ErrCodeEnhanceYourCalm)
		case err == nil:
			err = s.handleFrame(f)
		default:
			err = s.resetOnStreamError(err)
		}
		if err != nil {
			return err
		}
	}
}

// resetOnStreamError resets the affected stream if err is a stream error, and otherwise returns err.
func (s *http2Conn) resetOnStreamError(err error) error {
	var wrong http2.StreamError
	if !errors.As(err, &wrong) {
		return err
	}
	s.reset(wrong.StreamID, wrong.Code)
	return nil
}

// flooded reports whether the client provokes frames that it does not read, or rapidly resets streams before their
// response.
func (s *http2Conn) flooded() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.out) > 4*maxUnsent || s.resets > 2*maxStreams
}

func (s *http2Conn) handleFrame(f http2.Frame) error {
	switch f := f.(type) {
	case *http2.HeadersFrame:
		return s.handleHeaders(f)
	case *http2.DataFrame:
		return s.handleData(f)
	case *http2.WindowUpdateFrame:
		return s.handleWindowUpdate(f.StreamID, int64(f.Increment))
	case *http2.SettingsFrame:
		return s.handleSettings(f)
	case *http2.PingFrame:
		if !f.IsAck() {
			s.sendFrames(append(wire.AppendFrame(nil, wire.FramePing, wire.FlagAck, 0, 8), f.Data[:]...))
		}
	case *http2.RSTStreamFrame:
		return s.handleReset(f.StreamID)
	case *http2.PriorityFrame:
		if f.StreamDep == f.StreamID {
			s.reset(f.StreamID, http2.ErrCodeProtocol)
		}
	case *http2.PushPromiseFrame, *http2.ContinuationFrame:
		return http2.ConnectionError(http2.ErrCodeProtocol)
	}
	return nil
}

func (s *http2Conn) handleReset(id uint32) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id > s.last {
		return http2.ConnectionError(http2.ErrCodeProtocol)
	}
	st := s.streams[id]
	if st == nil {
		return nil
	}
	st.gone = true
	st.cancel()
	return nil
}

func (s *http2Conn) handleSettings(f *http2.SettingsFrame) error {
	if f.IsAck() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	err := f.ForeachSetting(func(v http2.Setting) error {
		if err := v.Valid(); err != nil {
			return err
		}
		switch v.ID {
		case http2.SettingInitialWindowSize:
			if int64(v.Val)+s.mostCredit > maxWindow && s.overflows(int64(v.Val)) {
				return http2.ConnectionError(http2.ErrCodeFlowControl)
			}
			s.initial = int64(v.Val)
		case http2.SettingMaxFrameSize:
			s.frame = min(int(v.Val), maxFrame)
		}
		return nil
	})
	s.out = wire.AppendFrame(s.out, wire.FrameSettings, wire.FlagAck, 0, 0)
	s.flushSoon()
	s.room.Broadcast()
	return err
}

// reset ends a stream with an error code.
func (s *http2Conn) reset(id uint32, code http2.ErrCode) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if st := s.streams[id]; st != nil {
		if st.gone { // never respond to a reset with a reset: RFC 9113, 5.4.2
			return
		}
		st.cancel()
	}
	s.resetLocked(id, code)
}

func (s *http2Conn) resetLocked(id uint32, code http2.ErrCode) {
	if s.conn == nil { // quic-go resets HTTP/3 streams
		return
	}
	s.out = wire.AppendNumber(s.out, wire.FrameReset, id, uint32(code))
	s.flushSoon()
}

// markEndedEarly remembers a stream that the router ended before the client had finished sending. The caller holds mu.
func (s *http2Conn) markEndedEarly(id uint32) {
	s.early[s.earlyAt] = id
	s.earlyAt = (s.earlyAt + 1) % len(s.early)
}

// endedEarly reports whether frames may still arrive for a closed stream.
func (s *http2Conn) endedEarly(id uint32) bool { return slices.Contains(s.early[:], id) }
