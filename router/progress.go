package router

import (
	"sync"
	"sync/atomic"
	"time"

	"paas/router/socket"
)

// cause is the reason why an exchange was aborted.
type cause int32

const (
	notEnded  cause = iota
	endedIdle       // neither side sent a byte for Limits.Idle
	endedSlowBody
	endedSlowRead   // the client read nothing of the response for Limits.Idle
	endedLate       // the response did not begin within Limits.FirstByte
	endedGone       // the client left
	endedBadFraming // the framing of the request body was ambiguous
	endedLargeBody  // the request body exceeded the app's limit
)

// interrupter is anything that an exchange can block on and the sweeper can interrupt.
type interrupter interface {
	// Interrupt makes pending reads and writes fail.
	Interrupt()
}

// progressTimer records the progress of an exchange. The exchange only does atomic stores; the sweeper evaluates the
// timeouts.
type progressTimer struct {
	limits *Limits
	load   atomic.Pointer[appLoad] // of the app; nil while there is none
	policy atomic.Pointer[policy]  // likewise

	begun        atomic.Int64 // 0 between exchanges
	lastActivity atomic.Int64 // when a byte last went either way
	writing      atomic.Int64 // when the current write to the client began, or 0
	requestSent  atomic.Int64 // when the replica had the whole request; 0 before that, -1 without a limit
	reading      atomic.Bool  // a read from the client is pending
	uploading    atomic.Bool  // the request is incomplete, and no response has begun
	uploaded     atomic.Int64 // bytes of the request
	ended        atomic.Int32 // a cause

	// Used only by the sweeper.
	checked  time.Duration // the begun value to which counted and next refer
	counted  int64         // uploaded at the last count
	next     time.Duration // when to count again
	lastPoll time.Duration // when the client's socket was last polled

	mu      sync.Mutex
	waiting interrupter // nil if the exchange waits for nothing but its client
}

// begin starts an exchange at now.
func (p *progressTimer) begin(now time.Duration) {
	now = max(now, 1)
	p.lastActivity.Store(int64(now))
	p.writing.Store(0)
	p.requestSent.Store(0)
	p.uploaded.Store(0)
	p.begun.Store(int64(now))
}

// admitted applies the limits of an exchange's app.
func (p *progressTimer) admitted(ex *exchange) {
	p.load.Store(ex.load)
	if p.policy.Load() != ex.policy { // a load is cheaper than a store
		p.policy.Store(ex.policy)
	}
}

// complete records that the replica has the whole upload. Its response may already have begun.
func (p *progressTimer) complete(now time.Duration) {
	p.requestSent.CompareAndSwap(0, max(1, int64(now)))
	p.uploading.Store(false)
}

// responseStarted records that the response has begun, which lifts the first-byte and upload limits.
func (p *progressTimer) responseStarted(now time.Duration) {
	p.lastActivity.Store(int64(now)) // the wait for the response was no pause
	p.requestSent.Store(-1)
	p.uploading.Store(false)
}

// stop disables the timeouts until the next exchange begins.
func (p *progressTimer) stop() {
	p.begun.Store(0)
	p.requestSent.Store(0)
	p.uploading.Store(false)
}

// endCause returns why the exchange was aborted, or notEnded.
func (p *progressTimer) endCause() cause { return cause(p.ended.Load()) }

// waitOn registers x to be interrupted when the exchange is aborted. If it already is, x is interrupted immediately.
func (p *progressTimer) waitOn(x interrupter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = x
	if p.endCause() != notEnded {
		x.Interrupt()
	}
}

// stopWaiting undoes waitOn, and must be called before x serves another exchange. It reports whether x was left
// uninterrupted.
func (p *progressTimer) stopWaiting() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = nil
	return p.endCause() == notEnded
}

// end aborts the exchange. It reports false if it was already aborted.
func (p *progressTimer) end(why cause) bool {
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

// check returns why the exchange must be aborted at now, or notEnded.
func (p *progressTimer) check(now time.Duration) cause {
	begun := time.Duration(p.begun.Load())
	if begun == 0 {
		return notEnded
	}
	now -= socket.Tick // recorded times lag by up to one tick
	if begun != p.checked {
		p.checked, p.counted, p.next = begun, 0, begun+p.limits.Idle
	}
	if at := p.writing.Load(); at != 0 && now-time.Duration(at) >= p.limits.Idle {
		return endedSlowRead
	}
	sent, policy := p.requestSent.Load(), p.policy.Load()
	if sent > 0 && now-time.Duration(sent) >= policy.firstByteLimit(p.limits) {
		return endedLate
	}
	idle := policy.idleLimit(p.limits)
	if sent == 0 && !p.reading.Load() { // the request waits for a replica, or for one to read it
		idle = max(idle, p.limits.Idle, policy.ownTimeout())
	}
	if sent <= 0 && now-time.Duration(p.lastActivity.Load()) >= idle {
		if p.reading.Load() && p.uploading.Load() {
			return endedSlowBody
		}
		return endedIdle
	}
	if now >= p.next {
		n := p.uploaded.Load()
		if p.uploading.Load() && n-p.counted < minProgress && p.load.Load().requestsInFlight() > int64(p.limits.InFlight/2) {
			return endedSlowBody
		}
		p.counted, p.next = n, now+p.limits.Idle
	}
	return notEnded
}

// pollDue reports whether the exchange has been quiet for so long that the client may have left unnoticed. Polls cost a
// system call, so they get rarer as the silence grows.
func (p *progressTimer) pollDue(now time.Duration) bool {
	quiet := now - time.Duration(p.lastActivity.Load())
	if p.begun.Load() == 0 || p.reading.Load() || quiet <= silentFor || now-p.lastPoll < quiet/4 {
		return false
	}
	p.lastPoll = now
	return true
}

// silentFor is how long an exchange must be quiet before the router asks the kernel whether the client is still
// connected. Most responses are faster and need no check.
const silentFor = 300 * time.Millisecond
