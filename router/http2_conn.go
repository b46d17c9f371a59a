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
	streamWindow = 512 << 10 // of a request's body: 5 MB/s over a path of 100 ms
	clientWindow = 1 << 20   // of all bodies of a connection: what it may hold in memory
	maxBlock     = 32 << 10  // of a head, decoded
	maxUnsent    = 64 << 10  // answers that wait for the client, per connection
	maxFrame     = 16 << 10
	// pingAfter is the silence after which the router pings a client with requests under way. A
	// client that does not answer for Limits.Idle is gone.
	pingAfter = 15 * time.Second
)

// client2 is the HTTP/2 connection of a client. One goroutine reads frames, and one for each stream
// asks a replica. Streams put their frames into out; the first one writes, and takes along what the
// others have put there meanwhile.
type client2 struct {
	r     *Router
	conn  net.Conn // with its TLS; nil over HTTP/3
	sni   string
	peer  peer
	named naming // of the reader

	lastCall time.Duration // until when a router that ends waits for the first request

	until   atomic.Int64 // when the connection is cut unless a request is under way; 0: never
	heard   atomic.Int64 // when the last frame came
	writing atomic.Int64 // when the write that is under way began; 0: none is
	pinged  atomic.Bool  // since heard

	fr  *http2.Framer
	dec *hpack.Decoder
	now heading // the head that is being decoded

	mu         sync.Mutex
	room       sync.Cond // a window grew, or out became shorter
	out        []byte    // frames
	flushing   bool
	queued     bool // a goroutine is about to flush
	dead       error
	spoke      bool // a head was sent
	leaving    bool // no stream after last is served
	streams    map[uint32]*stream
	newest     *stream // the last of those that have not begun to run; nil if all have
	last       uint32  // the highest stream that the client has begun
	unanswered int     // streams whose answer is not complete: resets make no room for more
	running    int     // streams with a goroutine, which outlives the answer for a moment
	resets     int     // of streams before an answer began, of the last second or so
	window     int64   // what the client takes
	initial    int64   // what it takes of a new stream
	frame      int     // what it takes in one frame
	taken      int64   // of clientWindow, not yet given back
	early      [maxStreams]uint32
	earlyAt    int // early has the streams that ended here first: more of them may be on the way
}

// serve2 answers the requests of a connection. It closes the connection.
func (r *Router) serve2(c *tls.Conn, sni string) {
	s := &client2{r: r, conn: c, sni: sni, peer: r.peerOf(c), streams: map[uint32]*stream{}, window: 65535, initial: 65535, frame: maxFrame}
	s.room.L = &s.mu
	s.out = wire.AppendSettings(s.out, [2]uint32{uint32(http2.SettingMaxConcurrentStreams), maxStreams},
		[2]uint32{uint32(http2.SettingInitialWindowSize), streamWindow}, [2]uint32{uint32(http2.SettingMaxHeaderListSize), maxBlock},
		[2]uint32{uint32(http2.SettingEnableConnectProtocol), 1})
	s.out = wire.AppendNumber(s.out, wire.FrameWindow, 0, clientWindow-65535)
	s.until.Store(int64(r.clock.Now() + r.limits.Header))
	s.lastCall = r.clock.Now() + firstRequestTime
	r.clock.Add(s)
	if s.end(s.takeAll()) {
		linger(c, 4*maxFrame)
	}
	_ = c.SetDeadline(time.Now().Add(time.Second)) // for TLS's good-bye
	r.clock.Remove(s)
	_ = c.Close()
}

// takeAll takes what the client sends until the connection ends.
func (s *client2) takeAll() error {
	defer s.r.survive(s.conn)
	if err := s.greet(); err != nil {
		return err
	}
	return s.read()
}

// greet exchanges the prefaces (RFC 9113, 3.4).
func (s *client2) greet() error {
	s.dec = hpack.NewDecoder(4096, func(f hpack.HeaderField) { s.now.field(f) })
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

// end tells the client why the connection ends, and waits for its streams. It reports whether the
// client has to read that, and may still send.
func (s *client2) end(err error) (told bool) {
	var broken http2.ConnectionError
	code := http2.ErrCodeNo
	if errors.As(err, &broken) {
		code = http2.ErrCode(broken)
	} else if errors.Is(err, http2.ErrFrameTooLarge) {
		code = http2.ErrCodeFrameSize
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dead == nil && code != http2.ErrCodeNo {
		_ = s.conn.SetWriteDeadline(time.Now().Add(time.Second))
		s.out = wire.AppendGoAway(s.out, s.last, uint32(code))
		for s.flushing { // by a goroutine that would stop at dead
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
	return code != http2.ErrCodeNo || s.leaving
}

func (s *client2) Check(now time.Duration) int32 {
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
		if why := st.pace.judge(now); why != notEnded {
			st.give(why)
		}
	}
	s.mu.Unlock()
	if s.r.clock.Draining() {
		s.Drain()
	}
	silent := int64(now) - s.heard.Load()
	switch until := s.until.Load(); {
	case running == 0 && until != 0 && int64(now) >= until:
		s.leaveAll()
	case running > 0 && silent > int64(pingAfter)+idle:
		s.Abort()
	case running > 0 && silent > int64(pingAfter) && !s.pinged.Swap(true):
		s.say(append(wire.AppendFrame(nil, wire.FramePing, 0, 0, 8), "paas\x00\x00\x00\x00"...))
	}
	return -1 // the reader hears of it when the client leaves
}

func (s *client2) Hangup() {}

// Drain lets a new connection make its first request: not all clients repeat that one if it is refused.
func (s *client2) Drain() {
	s.mu.Lock()
	fresh := s.last == 0 && s.r.clock.Now() < s.lastCall
	s.mu.Unlock()
	if !fresh {
		s.leaveAll()
	}
}

func (s *client2) Abort() { _ = s.conn.SetDeadline(socket.PastDeadline()) }

// leaveAll lets the connection end when its streams have. Clients ask elsewhere for what comes later.
func (s *client2) leaveAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leaving || s.dead != nil {
		return
	}
	s.leaving = true
	for _, st := range s.streams {
		if st.tunnelled {
			st.cancel()
		}
	}
	s.out = wire.AppendGoAway(s.out, s.last, uint32(http2.ErrCodeNo))
	s.flushSoon()
}

// left ends the reader when nothing more is to come, and all is written: the last answer may wait for
// another goroutine's write, which calls left afterwards. The caller holds mu.
func (s *client2) left() {
	if s.leaving && s.running == 0 && !s.flushing && len(s.out) == 0 && s.conn != nil {
		_ = s.conn.SetReadDeadline(socket.PastDeadline())
	}
}

// say sends frames.
func (s *client2) say(frames []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out = append(s.out, frames...)
	s.flushSoon()
}

// read takes frames until the connection ends.
func (s *client2) read() error {
	for {
		s.until.Store(int64(s.r.clock.Now() + s.r.limits.KeepAlive))
		f, err := s.fr.ReadFrame()
		s.heard.Store(int64(s.r.clock.Now()))
		s.pinged.Store(false)
		switch {
		case s.flooded():
			return http2.ConnectionError(http2.ErrCodeEnhanceYourCalm)
		case err == nil:
			err = s.take(f)
		default:
			err = s.excuse(err)
		}
		if err != nil {
			return err
		}
	}
}

// excuse resets the stream that err is about. It returns err if that is about the whole connection.
func (s *client2) excuse(err error) error {
	var wrong http2.StreamError
	if !errors.As(err, &wrong) {
		return err
	}
	s.reset(wrong.StreamID, wrong.Code)
	return nil
}

// flooded reports whether the client asks for answers and does not read them, or makes one stream
// after the other end before there is an answer.
func (s *client2) flooded() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.out) > 4*maxUnsent || s.resets > 2*maxStreams
}

func (s *client2) take(f http2.Frame) error {
	switch f := f.(type) {
	case *http2.HeadersFrame:
		return s.takeHead(f)
	case *http2.DataFrame:
		return s.takeData(f)
	case *http2.WindowUpdateFrame:
		return s.takeWindow(f.StreamID, int64(f.Increment))
	case *http2.SettingsFrame:
		return s.takeSettings(f)
	case *http2.PingFrame:
		if !f.IsAck() {
			s.say(append(wire.AppendFrame(nil, wire.FramePing, wire.FlagAck, 0, 8), f.Data[:]...))
		}
	case *http2.RSTStreamFrame:
		return s.takeReset(f.StreamID)
	case *http2.PriorityFrame:
		if f.StreamDep == f.StreamID {
			s.reset(f.StreamID, http2.ErrCodeProtocol)
		}
	case *http2.PushPromiseFrame, *http2.ContinuationFrame:
		return http2.ConnectionError(http2.ErrCodeProtocol)
	}
	return nil
}

func (s *client2) takeReset(id uint32) error {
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

func (s *client2) takeSettings(f *http2.SettingsFrame) error {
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
			for _, st := range s.streams {
				if st.window += int64(v.Val) - s.initial; st.window > 1<<31-1 {
					return http2.ConnectionError(http2.ErrCodeFlowControl)
				}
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

// reset ends a stream that breaks the rules.
func (s *client2) reset(id uint32, code http2.ErrCode) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if st := s.streams[id]; st != nil {
		if st.gone { // no reset answers another: RFC 9113, 5.4.2
			return
		}
		st.cancel()
	}
	s.resetLocked(id, code)
}

func (s *client2) resetLocked(id uint32, code http2.ErrCode) {
	if s.conn == nil { // quic-go does it
		return
	}
	s.out = wire.AppendNumber(s.out, wire.FrameReset, id, uint32(code))
	s.flushSoon()
}

// forgive remembers a stream that ended here before the client had sent all of it. The caller holds mu.
func (s *client2) forgive(id uint32) {
	s.early[s.earlyAt] = id
	s.earlyAt = (s.earlyAt + 1) % len(s.early)
}

// forgiven reports whether more of a stream may come although it is over.
func (s *client2) forgiven(id uint32) bool { return slices.Contains(s.early[:], id) }
