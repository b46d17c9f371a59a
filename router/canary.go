package router

import (
	"slices"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/router/upstream"
)

// warmTime is how long the latency of a new canary is ignored. A process that has just started fills caches and
// compiles code, as the previous release once did.
const warmTime = 20 * time.Second

// canary holds the replicas that get a fixed share of a route's requests, regardless of how many others there are.
// Without a canary, a request pays one nil check.
type canary struct {
	pool  upstream.Pool
	stats *canaryStats
	// below is the canary's share, scaled to 1<<32.
	below uint64
	// edition identifies the canary's release in the cache. It is 0 while the canary has no replica.
	edition int64
}

// canaryStats counts the responses of an app's canary and of its other replicas. It survives table changes.
type canaryStats struct {
	release  cluster.ReleaseVersion
	turns    atomic.Uint32
	begun    time.Time // when the canary first got a share, or zero
	new, old upstream.Stats
}

// canaryLocked returns the canary state for a route of l's app, or nil if c is nil.
func (l *appLoad) canaryLocked(c *cluster.RouteCanary, now time.Time) *canary {
	if c == nil {
		l.canaryStats = nil
		return nil
	}
	if l.canaryStats == nil || l.canaryStats.release != c.Release {
		l.canaryStats = &canaryStats{release: c.Release}
	}
	if l.canaryStats.begun.IsZero() && c.Percent > 0 { // the statistics are not shared yet
		l.canaryStats.begun = now
		l.canaryStats.new.SetWarm(now.Add(warmTime))
		l.canaryStats.old.SetWarm(now.Add(warmTime))
	}
	return &canary{stats: l.canaryStats, below: uint64(c.Percent) << 32 / 100}
}

// add puts a replica into the pool that it belongs to.
func (rt *route) add(u *upstream.Replica, node cluster.NodeID, zone string) {
	c := rt.canary
	if c == nil {
		u.SetStats(nil)
		rt.pool.Add(u, node, zone)
		return
	}
	to, counts := &rt.pool, &c.stats.old
	if slices.Contains(rt.Canary.Allocations, u.Allocation) {
		to, counts, c.edition = &c.pool, &c.stats.new, u.Edition
	}
	if c.below == 0 || len(rt.Canary.Allocations) == 0 {
		counts = nil // there is nothing to compare at the moment
	}
	u.SetStats(counts)
	to.Add(u, node, zone)
}

// turn reports whether the next request goes to the canary. Multiples of the golden ratio are evenly distributed: of
// any 100 consecutive requests the canary gets its percentage, within one or two, and no periodic request pattern
// always hits the same release.
func (c *canary) turn() bool {
	return uint64(c.stats.turns.Add(1)*2654435769) < c.below
}

// pick is Pool.Pick with the canary's share. A retry prefers the established release. Each pool is the fallback when
// the other has no replica.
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

// recordAttempt switches the canary statistics to the next replica. It counts the previous attempt as failed, even if
// the client never notices.
func (ex *exchange) recordAttempt(up *upstream.Replica) {
	if ex.stats != nil {
		ex.stats.Count(true)
	}
	ex.stats = up.Stats()
}

// countForCanary adds a finished exchange to the statistics of its replica's release, if there are any.
func (ex *exchange) countForCanary() {
	if ex.stats == nil {
		return
	}
	ex.stats.Count(ex.status >= 500 || ex.failed != "" && ex.failed != failSlowClient.code)
	took := ex.answered
	if took == 0 { // the client left, and would have waited longer
		took = time.Since(ex.start)
	}
	ex.stats.Observe(ex.start, took-ex.delay)
}

// Canaries returns the response statistics of the new and the old release for each app with a canary.
func (r *Router) Canaries() []cluster.Comparison {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []cluster.Comparison
	for app, l := range r.reportedLoadsLocked() {
		if s := l.canaryStats; s != nil && !s.begun.IsZero() {
			all = append(all, cluster.Comparison{App: app, Release: s.release, New: s.new.Snapshot(), Old: s.old.Snapshot()})
		}
	}
	return all
}

// keepSessions adds the canary's replicas to sticky, so that clients stay on the canary once they have reached it.
// sticky is nil if the app has no sticky sessions.
func (c *canary) keepSessions(sticky map[string]*upstream.Replica) {
	if c == nil || sticky == nil {
		return
	}
	for _, u := range c.pool.All() {
		sticky[replicaToken(u.Allocation)] = u
	}
}
