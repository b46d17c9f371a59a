package router

import (
	"sync"
	"sync/atomic"
	"time"

	"paas/router/socket"
)

// cause says why an exchange was ended by something else than its client and its replica.
type cause int32

const (
	notEnded  cause = iota
	endedIdle       // neither side sent a byte for Limits.Idle
	endedSlowBody
	endedSlowRead // the client took nothing of the answer for Limits.Idle
	endedLate     // the replica did not begin to answer within Limits.FirstByte
	endedGone     // the client left
	endedUnclear  // the request's body could be understood in two ways
)

// interrupter is anything that an exchange waits for and the sweeper can end.
type interrupter interface {
	// Interrupt makes reads and writes that are under way fail.
	Interrupt()
}

// pace notes how an exchange moves. The exchange stores, which costs next to nothing, and the
// sweeper judges.
type pace struct {
	limits *Limits
	load   atomic.Pointer[appLoad] // of the app; nil while there is none

	begun     atomic.Int64 // 0 while no exchange is under way
	moved     atomic.Int64 // when a byte last went either way
	writing   atomic.Int64 // when the write to the client that is under way began; 0: none is
	asked     atomic.Int64 // when the replica had the whole request; 0: not yet, -1: its answer may take any time
	reading   atomic.Bool  // a read from the client is under way
	uploading atomic.Bool  // the request is not complete, and no answer has begun
	uploaded  atomic.Int64 // bytes of the request
	ended     atomic.Int32 // a cause

	// Of the sweeper alone.
	judged  time.Duration // begun of the exchange that counted and next are about
	counted int64         // uploaded at the last count
	next    time.Duration // when to count again
	asking  time.Duration // when the kernel was last asked whether the client is there

	mu      sync.Mutex
	waiting interrupter // nil if the exchange waits for nothing but its client
}

// begin starts an exchange at now.
func (p *pace) begin(now time.Duration) {
	now = max(now, 1)
	p.moved.Store(int64(now))
	p.writing.Store(0)
	p.asked.Store(0)
	p.uploaded.Store(0)
	p.begun.Store(int64(now))
}

// complete notes that the replica has all of an upload. Its answer may have begun before.
func (p *pace) complete(now time.Duration) {
	p.asked.CompareAndSwap(0, max(1, int64(now)))
	p.uploading.Store(false)
}

// answered notes that an answer begins: from now on both sides may be slow.
func (p *pace) answered() {
	p.asked.Store(-1)
	p.uploading.Store(false)
}

// stop ends the exchange: nothing is judged until the next one begins.
func (p *pace) stop() {
	p.begun.Store(0)
	p.asked.Store(0)
	p.uploading.Store(false)
}

// why returns what ended the exchange.
func (p *pace) why() cause { return cause(p.ended.Load()) }

// on notes what the exchange waits for. It ends at once if it is over already.
func (p *pace) on(x interrupter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting = x; p.why() != notEnded {
		x.Interrupt()
	}
}

// off must come before what the exchange waited for serves another one. It reports whether it
// was left alone.
func (p *pace) off() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = nil
	return p.why() == notEnded
}

// end ends the exchange for good. It reports false if something else ended it before.
func (p *pace) end(why cause) bool {
	if !p.ended.CompareAndSwap(int32(notEnded), int32(why)) {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting != nil {
		p.waiting.Interrupt()
	}
	return true
}

// judge says whether the exchange must end at now, and why.
func (p *pace) judge(now time.Duration) cause {
	begun := time.Duration(p.begun.Load())
	if begun == 0 {
		return notEnded
	}
	now -= socket.Tick // notes may be that much older than what they are about
	if begun != p.judged {
		p.judged, p.counted, p.next = begun, 0, begun+p.limits.Idle
	}
	if at := p.writing.Load(); at != 0 && now-time.Duration(at) >= p.limits.Idle {
		return endedSlowRead
	}
	if at := p.asked.Load(); at > 0 && now-time.Duration(at) >= p.limits.FirstByte {
		return endedLate
	}
	if now-time.Duration(p.moved.Load()) >= p.limits.Idle {
		if p.reading.Load() && p.uploading.Load() {
			return endedSlowBody
		}
		return endedIdle
	}
	if now >= p.next {
		n := p.uploaded.Load()
		if p.uploading.Load() && n-p.counted < minProgress && p.load.Load().more(int64(p.limits.InFlight/2)) {
			return endedSlowBody
		}
		p.counted, p.next = n, now+p.limits.Idle
	}
	return notEnded
}

// silent reports whether nothing has moved for so long that the client may have left without
// being noticed. The longer the silence, the rarer: each answer costs a look at a socket.
func (p *pace) silent(now time.Duration) bool {
	quiet := now - time.Duration(p.moved.Load())
	if p.begun.Load() == 0 || p.reading.Load() || quiet <= silentFor || now-p.asking < quiet/4 {
		return false
	}
	p.asking = now
	return true
}

// silentFor is how long an exchange must be quiet before the router asks the kernel whether the client is still
// connected. Most responses are faster and need no check.
const silentFor = 300 * time.Millisecond
