package upstream

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/router/socket"
)

const (
	pingInterval = 30 * time.Second
	// lateTime limits the wait for the response to a ping or to an abandoned request.
	lateTime = 30 * time.Minute
	// probeTime is how long a replica that responds to pings, but to nothing else, may take for "/".
	probeTime = 10 * time.Second
	// stuckTime is how much longer such a replica may take until it counts as hung. A server such as nginx drops the
	// late responses of a busy app, so only the probe can show that its queue moves.
	stuckTime = 3 * time.Minute
	// maxAbandoned limits the connections that wait for such a request, for each replica.
	maxAbandoned = 128
)

// hang tells a replica that does nothing from a silent one that is only busy. Ejection is cheap to undo, but a restart
// is not, so any sign of life counts here: a response that comes too late for its client, or the bytes of a transfer.
type hang struct {
	// owedSince is the first silence.since that a response to "OPTIONS *" has ended, until any other response; else 0.
	// Go's net/http, nginx and Apache send that response even if the app behind them is deadlocked.
	owedSince atomic.Int64
	activeAt  atomic.Int64 // Unix nanoseconds of the last transfer while it was mute or owed a response
	hungSince atomic.Int64 // the silence.since that was found to be a hang; 0 if none
	openPings atomic.Int32
	abandoned atomic.Int32 // open connections
	waits     sync.Map     // the *context.CancelFunc of each of these pings and connections

	// Guarded by silence.pinging.
	pingedAt    time.Time
	probedSince int64 // the silence.since during which "/" was requested
	stuckSince  int64 // the owedSince during which "/" got no response
	stuckAt     time.Time
}

// Hung reports whether u, which is Silent, has shown no sign of life for longer than a request may take.
func (u *Replica) Hung() bool {
	since := u.hungSince.Load()
	return since != 0 && since == u.since.Load()
}

func (u *Replica) overdue(now time.Time) bool {
	return u.mute.Load() && u.quietSince(u.since.Load(), now)
}

// owes reports whether u has responded only to pings for longer than a request may take.
func (u *Replica) owes(now time.Time) bool { return u.quietSince(u.owedSince.Load(), now) }

// quietSince reports whether a request may not take as long as from since, or from a later transfer, until now.
func (u *Replica) quietSince(since int64, now time.Time) bool {
	return since != 0 && now.UnixNano()-max(since, u.activeAt.Load()) >= max(int64(cluster.DefaultTimeout), u.timeout.Load())
}

// nextPing returns the target of the ping to send now, or "". Some apps never respond to a request that they do not know,
// so the last chance is "/".
func (u *Replica) nextPing(now time.Time) string {
	switch since := u.since.Load(); {
	case u.overdue(now) && u.probedSince != since:
		u.pingedAt, u.probedSince = now, since
		return "/"
	case u.openPings.Load() > 0 && now.Sub(u.pingedAt) < pingInterval:
		return ""
	}
	u.pingedAt = now
	if u.stuckSince != 0 && u.stuckSince == u.owedSince.Load() {
		return "/"
	}
	return "*"
}

// probe asks a replica that owes a response for "/", and ejects it if that gets none either.
func (s *Set) probe(ctx context.Context, u *Replica, open *sync.WaitGroup) {
	owed := u.owedSince.Load()
	u.pingedAt = time.Now()
	if !s.awaitPing(ctx, u, "/", probeTime, open) && u.owedSince.Load() == owed && u.owes(time.Now()) {
		u.since.Store(owed)
		u.probedSince, u.stuckSince, u.stuckAt = owed, owed, time.Now()
		s.ejectSilent(u)
	}
}

// judgeHang updates Hung after a ping.
func (u *Replica) judgeHang(now time.Time) {
	since := u.since.Load()
	queued := u.stuckSince == since && now.Sub(u.stuckAt) < stuckTime
	if !u.overdue(now) || u.probedSince != since || queued || u.host != nil && u.host.out.Load() {
		since = 0
	}
	if u.hungSince.Swap(since) != since {
		u.changed()
	}
}

// whileListed returns a context that ends after lateTime, or when u retires. An open request would delay its shutdown.
func (u *Replica) whileListed(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, lateTime)
	u.waits.Store(&cancel, nil)
	if u.held.Load()&retiredBit != 0 {
		cancel()
	}
	return ctx, func() {
		cancel()
		u.waits.Delete(&cancel)
	}
}

func (u *Replica) endWaits() {
	for cancel := range u.waits.Range {
		(*cancel.(*context.CancelFunc))()
	}
}

// NoteTransfer records that the replica sends or receives a body. A single worker responds to nothing else meanwhile.
// u may be nil.
func (u *Replica) NoteTransfer() {
	if u != nil && (u.mute.Load() || u.owedSince.Load() != 0) {
		u.activeAt.Store(time.Now().UnixNano())
	}
}

// Abandon is like Conn.Done for a request that was sent whole, and whose response is no longer wanted. The replica sees the
// connection end as usual, but a late response still shows that it works through its queue.
func (s *Set) Abandon(c *Conn) {
	s.mu.Lock()
	u := c.pool.replica
	keep := s.awaitLate != nil && u.abandoned.Load() < maxAbandoned
	if keep {
		u.abandoned.Add(1)
		s.awaitLate(c)
	}
	s.mu.Unlock()
	if !keep {
		c.Done(false)
	}
}

func (s *Set) setAwaitLate(start func(*Conn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.awaitLate = start
}

func (c *Conn) awaitLateResponse(ctx context.Context) {
	u := c.pool.replica
	defer u.abandoned.Add(-1)
	defer c.Done(false)
	half, ok := c.conn.(interface{ CloseWrite() error })
	if !ok || c.conn.SetDeadline(time.Time{}) != nil || half.CloseWrite() != nil {
		return
	}
	ctx, cancel := u.whileListed(ctx)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = c.conn.SetDeadline(socket.PastDeadline()) })
	defer stop()
	if n, _ := c.conn.Read(make([]byte, 1)); n > 0 {
		u.markAlive()
	}
}

func timedOut(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}
