package floating

import (
	"context"
	"sync/atomic"
	"time"

	"paas/internal/wait"
)

const (
	// lease is how long the kernel keeps the address without a renewal. It counts in seconds, and may be one late.
	lease         = 3 * time.Second
	renewInterval = 500 * time.Millisecond
	// longLease applies if no other router could take over. It outlasts a restart of paas.
	longLease = 15 * time.Second
	// reopenDelay is the pause after the host's network has refused the address.
	reopenDelay = 2 * time.Second
	// After a failure, a hook runs again in hookRetry. If it has not succeeded since the takeover, the router is
	// reluctant for hookPenaltyTime.
	hookRetry       = 10 * time.Second
	hookPenaltyTime = 5 * time.Minute
)

// link is the host's network. Its methods are safe for concurrent use.
type link interface {
	// check returns why the host cannot hold the addresses now, or nil. It does not block.
	check() error
	// assign adds the addresses to the host, or renews them.
	assign(lease time.Duration) error
	remove() error
	// announce directs the traffic for the addresses to this host.
	announce(context.Context) error
	// probe asks whether another host has one of the addresses. The response is reported as a rival.
	probe(context.Context)
	close()
}

// network is the part of a term that acts on its link. A call to the kernel can block for seconds while Docker removes
// a network, so it never happens in the election's goroutine, whose adverts would stop.
type network struct {
	link     link // nil until it is open, and after a failure
	failure  error
	openedAt time.Time
	rival    string // the host that last responded for an address

	alone   atomic.Bool // no other router takes part
	probing atomic.Bool
	// turn is closed when the latest change of the addresses has ended. It is nil before the first.
	turn chan struct{}
	// endLease is nil unless the addresses are assigned, and assigned is closed once that has happened. With a hook, the
	// lease outlasts the holding until the next holder gets the traffic.
	endLease context.CancelFunc
	assigned chan struct{}
	// These belong to the current holding. routed is set once an announcement has succeeded.
	stopAnnouncing context.CancelFunc
	repeat         chan struct{}
	routed         bool

	// hookFailure is the error of the latest announcement. hookPenalty is zero unless all have failed since the latest takeover.
	hookFailure error
	hookPenalty time.Time
}

// checkLink opens the link if necessary, and returns why it cannot hold the addresses.
func (t *term) checkLink(ctx context.Context, now time.Time) error {
	if t.link != nil && t.failure == nil {
		t.failure, t.openedAt = t.link.check(), now
	}
	if t.link != nil && t.failure == nil || now.Sub(t.openedAt) < reopenDelay || t.endLease != nil {
		return t.failure
	}
	if old := t.link; old != nil {
		t.inTurn(old.close)
	}
	t.openedAt = now
	t.link, t.failure = t.config.open(t.ips, func(host string) {
		t.tell(ctx, func(now time.Time) {
			t.rival = host
			t.election.hearRival(now)
		})
	})
	return t.failure
}

// inTurn runs a change of the addresses after the earlier ones.
func (t *term) inTurn(change func()) {
	before, done := t.turn, make(chan struct{})
	t.turn = done
	t.work.Go(func() {
		defer close(done)
		if before != nil {
			<-before
		}
		change()
	})
}

func (t *term) act(ctx context.Context, next action) {
	l := t.link
	switch {
	case l == nil:
	case next == probe && !t.probing.Swap(true):
		t.work.Go(func() {
			defer t.probing.Store(false)
			l.probe(ctx)
		})
	case next == take:
		t.config.Logger.Info("floating address taken", "address", t.election.addresses)
		t.take(ctx, l)
	case next == announce:
		wait.Notify(t.repeat)
	case next == release && t.stopAnnouncing != nil:
		t.config.Logger.Info("floating address released", "address", t.election.addresses)
		t.stopAnnouncing()
		t.stopAnnouncing, t.routed = nil, false
	case next == release: // it is left from an earlier process
		t.inTurn(func() { t.remove(l) })
	}
}

func (t *term) take(ctx context.Context, l link) {
	if t.endLease == nil {
		leasing, end := context.WithCancel(ctx)
		assigned := make(chan struct{})
		t.endLease, t.assigned = end, assigned
		t.inTurn(func() { t.keepAssigned(leasing, l, assigned) })
	}
	holding, stop := context.WithCancel(ctx)
	assigned, repeat := t.assigned, make(chan struct{}, 1)
	t.stopAnnouncing, t.repeat = stop, repeat
	t.work.Go(func() {
		if wait.For(holding, assigned) {
			t.keepAnnounced(holding, l, repeat)
		}
	})
}

// settleLease removes the addresses from a router that no longer holds them, unless a cloud may still route them here.
func (t *term) settleLease(own fitness, now time.Time) {
	if t.endLease == nil || t.election.holds || t.config.Hook != "" && own > unfit && !t.election.routedElsewhere(t.others, now) {
		return
	}
	l := t.link
	t.endLease()
	t.endLease = nil
	t.inTurn(func() { t.remove(l) })
}

// keepAssigned renews the lease until ctx ends, and closes assigned after the first time.
func (t *term) keepAssigned(ctx context.Context, l link, assigned chan<- struct{}) {
	for first := true; ctx.Err() == nil; first = false {
		d := lease
		if t.alone.Load() {
			d = longLease
		}
		if err := l.assign(d); err != nil {
			t.tell(ctx, func(time.Time) { t.failure = err })
			return
		}
		if first {
			close(assigned)
		}
		_ = wait.Sleep(ctx, renewInterval) // the loop sees the end
	}
}

func (t *term) keepAnnounced(ctx context.Context, l link, repeat <-chan struct{}) {
	for ctx.Err() == nil {
		err := l.announce(ctx)
		t.tell(ctx, func(now time.Time) {
			if ctx.Err() != nil { // the end of the holding has ended the hook
				return
			}
			t.routed = t.routed || err == nil // traffic still comes here after a repetition has failed
			t.hookFailure, t.hookPenalty = err, (time.Time{})
			if !t.routed {
				t.hookPenalty = now.Add(hookPenaltyTime)
			}
		})
		var retry <-chan time.Time
		if err != nil {
			retry = time.After(hookRetry)
		}
		select {
		case <-repeat:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

func (t *term) remove(l link) {
	if err := l.remove(); err != nil {
		t.config.Logger.Warn("failed to remove the floating address, which will expire", "err", err)
	}
}

// leave ends the term's use of the link, after its goroutines have returned. The host keeps the addresses for rest.
func (t *term) leave(rest time.Duration) {
	if t.link == nil {
		return
	}
	defer t.link.close()
	if rest == 0 || t.link.assign(rest) != nil {
		t.remove(t.link)
	}
}
