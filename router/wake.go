package router

import (
	"context"
	"slices"
	"time"

	"paas/cluster"
	"paas/router/upstream"
	"paas/wait"
)

// chooseNow returns a replica for an exchange, or an error for which waits is true. Requests wait in their app's line
// while it is asleep or starting, and while more replicas start and those that serve are full. After others were tried,
// those in skip, they wait only if no replica is left and the next one is on its way.
func (r *Router) chooseNow(ex *exchange, skip []*upstream.Replica) (*upstream.Replica, error) {
	if u := r.stay(ex, skip); u != nil {
		return u, nil
	}
	if len(skip) > 0 {
		return r.choose(ex.host, skip, (*route).any)
	}
	if ex.load.line.length.Load() > 0 {
		return nil, errFull // others came first
	}
	return r.choose(ex.host, nil, (*route).free)
}

// waits reports whether err ends without the request's doing.
func waits(err error) bool { return err == errAsleep || err == errFull }

// queue chooses a replica for an exchange that has to wait. After Limits.Slot any replica will do.
func (r *Router) queue(ctx context.Context, ex *exchange) (*upstream.Replica, error) {
	l := &ex.load.line
	p := l.join()
	defer func() {
		if l.leave(p) {
			wait.Notify(r.changed)
		}
		ex.delay = time.Since(ex.start)
	}()
	joined := time.Now()
	limit := time.NewTimer(min(r.limits.Slot, r.limits.Wake))
	defer limit.Stop()
	for {
		var replaced <-chan struct{}
		var again <-chan time.Time
		if l.first(p) {
			t := r.table.Load() // before the choice: a newer one that it misses closes replaced
			u, err := r.choose(ex.host, nil, (*route).free)
			if !waits(err) {
				return u, err
			}
			if asleep := err == errAsleep; l.asleep.Swap(asleep) != asleep {
				wait.Notify(r.changed) // Status names the app, which makes the leader start a replica of it
			}
			replaced, again = t.replaced, time.After(r.limits.Silence) // for replicas that fall silent, or are back
		}
		select {
		case <-p.look:
		case <-replaced:
		case <-again:
		case <-limit.C:
			u, err := r.choose(ex.host, nil, (*route).any)
			left := r.limits.Wake - time.Since(joined)
			if err != errAsleep || left <= 0 {
				return u, err
			}
			limit.Reset(left)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// waitingLocked returns the apps of which requests wait for the first replica.
func (r *Router) waitingLocked() (apps []cluster.AppName) {
	for app, l := range r.loads {
		if l.line.asleep.Load() {
			apps = append(apps, app)
		}
	}
	slices.Sort(apps)
	return apps
}
