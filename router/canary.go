package router

import (
	"slices"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/router/upstream"
)

// warmTime is the time for which the answers of a canary are not timed: a program that has just started
// fills its caches and compiles, which the release before it did in its time, too.
const warmTime = 20 * time.Second

// canary holds the replicas of a route that get a fixed share of its requests, however many
// others there are. A route without one costs a request one look at a nil pointer.
type canary struct {
	pool upstream.Pool
	seen *seen
	// below is the part of 1<<32 turns that are the canary's.
	below uint64
	// edition is the release's, for the cache; 0 while it has no replica.
	edition int64
}

// seen counts what an app's canary and its other replicas did. It survives table changes.
type seen struct {
	release  cluster.ReleaseVersion
	turns    atomic.Uint32
	begun    time.Time // when the canary got its first share; zero: not yet
	new, old upstream.Stats
}

// canaryLocked returns the canary that a route of l's app has; nil if c is.
func (l *appLoad) canaryLocked(c *cluster.RouteCanary, now time.Time) *canary {
	if c == nil {
		l.seen = nil
		return nil
	}
	if l.seen == nil || l.seen.release != c.Release {
		l.seen = &seen{release: c.Release}
	}
	if l.seen.begun.IsZero() && c.Percent > 0 { // nobody counts in it yet
		l.seen.begun = now
		l.seen.new.SetWarm(now.Add(warmTime))
		l.seen.old.SetWarm(now.Add(warmTime))
	}
	return &canary{seen: l.seen, below: uint64(c.Percent) << 32 / 100}
}

// add puts a replica into the pool that it belongs to.
func (rt *route) add(u *upstream.Replica, node cluster.NodeID, zone string) {
	c := rt.canary
	if c == nil {
		u.SetStats(nil)
		rt.pool.Add(u, node, zone)
		return
	}
	to, counts := &rt.pool, &c.seen.old
	if slices.Contains(rt.Canary.Allocations, u.Allocation) {
		to, counts, c.edition = &c.pool, &c.seen.new, u.Edition
	}
	if c.below == 0 || len(rt.Canary.Allocations) == 0 {
		counts = nil // there is nothing to compare at the moment
	}
	u.SetStats(counts)
	to.Add(u, node, zone)
}

// turn reports whether the next request is the canary's. Multiples of the golden ratio spread
// evenly over all numbers: of 100 requests in a row the canary gets its percentage, give or take
// one or two, and yet no pattern in what a page asks for can always hit the same replica.
func (c *canary) turn() bool {
	return uint64(c.seen.turns.Add(1)*2654435769) < c.below
}

// pick is pool.pick with the canary's share. A request that failed elsewhere goes to the release
// that is known to do well; each one steps in where the other has no replica.
func (rt *route) pick(skip []*upstream.Replica, now time.Time) *upstream.Replica {
	c := rt.canary
	if c == nil {
		return rt.pool.Pick(skip, now)
	}
	first, second := &rt.pool, &c.pool
	if len(skip) == 0 && c.turn() {
		first, second = second, first
	}
	usable := func(u *upstream.Replica) bool { return !u.Unavailable(now) && !slices.Contains(skip, u) }
	if u := first.Best(usable); u != nil {
		return u
	}
	if u := second.Best(usable); u != nil {
		return u
	}
	if u := first.Pick(skip, now); u != nil {
		return u
	}
	return second.Pick(skip, now)
}

// tries notes the replica that is asked next. The one before it failed, although no client
// may ever know.
func (ex *exchange) tries(up *upstream.Replica) {
	if ex.side != nil {
		ex.side.Count(true)
	}
	ex.side = up.Stats()
}

// countForCanary adds a finished exchange to the statistics of its replica's release, if there are any.
func (ex *exchange) countForCanary() {
	if ex.side == nil {
		return
	}
	ex.side.Count(ex.status >= 500 || ex.failed != "" && ex.failed != failSlowClient.code)
	took := ex.answered
	if took == 0 { // the client left, and would have waited longer
		took = time.Since(ex.start)
	}
	ex.side.Observe(ex.start, took-ex.delay)
}

// Canaries compares, for each app with a canary, what its new and its old replicas answered.
func (r *Router) Canaries() []cluster.Comparison {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []cluster.Comparison
	for app, l := range r.loads {
		if s := l.seen; s != nil && !s.begun.IsZero() {
			all = append(all, cluster.Comparison{App: app, Release: s.release, New: s.new.Answers(), Old: s.old.Answers()})
		}
	}
	return all
}

// keepSessions lets clients that met the canary stay there, if the app's sessions stay with their
// replica: it gets its share of the new ones. sticky is nil without such sessions.
func (c *canary) keepSessions(sticky map[string]*upstream.Replica) {
	if c == nil || sticky == nil {
		return
	}
	for _, u := range c.pool.All() {
		sticky[badge(u.Allocation)] = u
	}
}
