package router

import (
	"container/list"
	"context"
	"slices"
	"sync"
	"sync/atomic"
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

// line is the requests to one app that wait for a replica, whichever it will be: first come, first served.
// Only the first one looks for a replica, and the next one does when it has left. Those that wait count
// in Limits.InFlight, which bounds the line. The zero line is empty.
type line struct {
	length atomic.Int64
	asleep atomic.Bool // the first one waits for an app without any replica

	mu     sync.Mutex
	places list.List // of *place
}

// place is that of one request in a line.
type place struct {
	element *list.Element
	look    chan struct{} // capacity 1; sent when its request may have become the first, or there may be a replica for it
}

// join takes the last place. The caller must leave it.
func (l *line) join() *place {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := &place{look: make(chan struct{}, 1)}
	p.element = l.places.PushBack(p)
	l.length.Add(1)
	return p
}

// leave gives a place up, and lets the first one look: there may be room for more than one. It reports
// whether the line was that of a sleeping app until now.
func (l *line) leave(p *place) (woken bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.places.Remove(p.element)
	if l.length.Add(-1) == 0 {
		return l.asleep.Swap(false)
	}
	l.lookLocked()
	return false
}

// first reports whether p is the first place.
func (l *line) first(p *place) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.places.Front() == p.element
}

// moved is called after a replica has answered or lost a request: it may take another one.
func (l *line) moved() {
	if l.length.Load() == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lookLocked()
}

func (l *line) lookLocked() {
	if e := l.places.Front(); e != nil {
		wait.Notify(e.Value.(*place).look)
	}
}
