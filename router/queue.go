package router

import (
	"container/list"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/router/upstream"
)

// chooseNow returns a replica for an exchange, or an error for which mustQueue is true. Requests queue while their app
// is asleep or starting, and while all replicas are full and more are starting. After failed attempts on the replicas
// in skip, a request queues only if no replica is left and another is starting.
func (r *Router) chooseNow(ex *exchange, skip []*upstream.Replica) (*upstream.Replica, error) {
	if u := r.holdSticky(ex, skip); u != nil {
		return u, nil
	}
	if len(skip) > 0 {
		return r.choose(ex, skip, (*route).any)
	}
	if ex.load.queue.length.Load() > 0 {
		return nil, errFull // others came first
	}
	return r.choose(ex, nil, (*route).free)
}

// mustQueue reports whether err is a temporary condition for which a request waits.
func mustQueue(err error) bool { return err == errAsleep || err == errFull }

// queue chooses a replica for an exchange that has to wait. After Limits.Slot any replica will do.
func (r *Router) queue(ctx context.Context, ex *exchange) (*upstream.Replica, error) {
	l := &ex.load.queue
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
			t := r.table.Load() // before choosing, so that a newer table closes replaced
			u, err := r.choose(ex, nil, (*route).free)
			if !mustQueue(err) {
				return u, err
			}
			if asleep := err == errAsleep; l.asleep.Swap(asleep) != asleep {
				wait.Notify(r.changed) // Status lists the app, so the leader starts a replica
			}
			replaced, again = t.replaced, time.After(r.limits.Silence) // replicas may fall silent or recover
		}
		select {
		case <-p.wake:
		case <-replaced:
		case <-again:
		case <-limit.C:
			u, err := r.choose(ex, nil, (*route).any)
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

// waitingLocked returns the apps whose requests wait for a first replica.
func (r *Router) waitingLocked() (apps []cluster.AppName) {
	for app, l := range r.loads {
		if l.queue.asleep.Load() {
			apps = append(apps, app)
		}
	}
	slices.Sort(apps)
	return apps
}

// requestQueue is the FIFO queue of an app's requests that wait for any replica. Only the first request looks for a
// replica. Queued requests count towards Limits.InFlight, which bounds the queue. The zero value is empty.
type requestQueue struct {
	length atomic.Int64
	asleep atomic.Bool // the first request waits for an app without replicas

	mu      sync.Mutex
	entries list.List // of *queueEntry
}

// queueEntry is one request in a requestQueue.
type queueEntry struct {
	element *list.Element
	wake    chan struct{} // capacity 1; signaled when the request may be first, or a replica may be free
}

// join appends an entry. The caller must call leave.
func (l *requestQueue) join() *queueEntry {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := &queueEntry{wake: make(chan struct{}, 1)}
	p.element = l.entries.PushBack(p)
	l.length.Add(1)
	return p
}

// leave removes an entry and wakes the first one, since there may be room for more requests. It reports whether it
// emptied the queue of a sleeping app.
func (l *requestQueue) leave(p *queueEntry) (woken bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries.Remove(p.element)
	if l.length.Add(-1) == 0 {
		return l.asleep.Swap(false)
	}
	l.wakeFirstLocked()
	return false
}

// first reports whether p is at the front.
func (l *requestQueue) first(p *queueEntry) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.entries.Front() == p.element
}

// wakeFirst is called when a replica has responded to or lost a request, and may thus take another.
func (l *requestQueue) wakeFirst() {
	if l.length.Load() == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wakeFirstLocked()
}

func (l *requestQueue) wakeFirstLocked() {
	if e := l.entries.Front(); e != nil {
		wait.Notify(e.Value.(*queueEntry).wake)
	}
}
