package router

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/router/cache"
	"paas/router/upstream"
	"paas/router/wire"
)

// cacheUse is the outcome of a request in the cache.
type cacheUse uint8

const (
	cacheOut   cacheUse = iota // the cache was not consulted
	cacheHit                   // served without a replica
	cacheStale                 // served stale, during revalidation or after an error
	cacheMiss                  // forwarded, and the response is stored
	cachePass                  // forwarded, and the response is not stored
)

// appCache holds the cache state and counters of an app.
type appCache struct {
	cacheable atomic.Bool   // the app has sent a cacheable response
	purges    atomic.Uint64 // an increment outdates the responses in flight
	serving   atomic.Int64  // requests being served without a replica
	uses      [cachePass + 1]atomic.Uint64
}

// String returns the value for the request log.
func (u cacheUse) String() string { return [...]string{"", "hit", "stale", "miss", "pass"}[u] }

// leave undoes the count that serve added.
func (c *appCache) leave(ex *exchange) {
	if ex.fromCache {
		c.serving.Add(-1)
	}
}

// cacheLookup is a request that may be served from the cache.
type cacheLookup struct {
	r      *Router
	ex     *exchange
	q      *request
	req    cache.Request
	scope  cache.Scope
	key    []byte
	load   *appLoad
	flight *flight // the flight that this request leads, or nil
	// The app's purge counter and the invalidation counter when the request arrived.
	purges, changed uint64
}

// current reports whether the response may still be stored for a release: nothing has invalidated it meanwhile.
func (v *cacheLookup) current(edition int64) bool {
	return edition != 0 && v.load.cached.purges.Load() == v.purges && v.r.cache.flights.unchangedSince(v.changed, edition, v.key)
}

// respond serves a request from the cache or forwards it to a replica.
func (r *Router) respond(ex *exchange, q *request) (reply, error) {
	plain := q.repeats && !ex.upgrade && !ex.grpc && ex.app != nil &&
		(string(q.method) == http.MethodGet || string(q.method) == http.MethodHead)
	if plain && ex.app.cached.cacheable.Load() {
		if v := r.newLookup(ex, q); v != nil {
			return v.respond()
		}
		return r.forward(ex, q)
	}
	a, err := r.forward(ex, q)
	if err != nil || ex.app == nil {
		return a, err
	}
	switch h := a.Head(); {
	case plain && h.Status >= 200 && cache.MayShare(h):
		if v := r.newLookup(ex, q); v != nil {
			ex.app.cached.cacheable.Store(true)
			return v.handleResponse(a, nil), nil
		}
	case !safe(q.method) && h.Status < http.StatusBadRequest && ex.app.cached.cacheable.Load():
		r.invalidate(ex, q)
	}
	return a, nil
}

// safe reports whether a method is read-only.
func safe(method []byte) bool {
	switch string(method) {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return true
	}
	return false
}

// newLookup prepares a cache lookup. It returns nil if the app's responses are not cached.
func (r *Router) newLookup(ex *exchange, q *request) *cacheLookup {
	rt := r.table.Load().routeOf(ex)
	if rt == nil {
		return nil
	}
	edition := rt.edition()
	if edition == 0 {
		return nil
	}
	v := &cacheLookup{r: r, ex: ex, q: q, load: ex.load, req: cache.ReadRequest(q.out), scope: rt.scope(edition),
		purges: ex.load.cached.purges.Load(), changed: r.cache.flights.changed.Load()}
	v.key = ex.appendCacheKey(make([]byte, 0, 128), q.out)
	return v
}

// appendCacheKey appends the cache key of a request. The key includes the scheme and hosts that the router forwards to
// the app, because links in the response may depend on them. It omits the client's address.
func (ex *exchange) appendCacheKey(out, head []byte) []byte {
	out = append(append(append(out, ex.scheme...), "://"...), ex.public...)
	if ex.public != ex.authority {
		out = append(append(out, '|'), ex.authority...)
	}
	return append(ex.route.appendPathKey(out), targetOf(head)...)
}

// targetOf returns the target in a request line.
func targetOf(head []byte) []byte {
	from := 0
	for i, c := range head {
		switch {
		case c != ' ':
		case from == 0:
			from = i + 1
		default:
			return head[from:i]
		}
	}
	return nil
}

// invalidate evicts the target of an unsafe request that succeeded (RFC 9111, 4.4).
func (r *Router) invalidate(ex *exchange, q *request) {
	rt := r.table.Load().routeOf(ex)
	if rt == nil {
		return
	}
	key := ex.appendCacheKey(nil, q.out)
	for _, edition := range rt.editions {
		r.cache.flights.invalidate(edition, key)
		r.cache.store.Forget(rt.scope(edition), key)
	}
}

// scope returns where the responses of one release are stored, and under which policy.
func (rt *route) scope(edition int64) cache.Scope {
	s := cache.Scope{App: rt.App, Edition: edition}
	if rt.Static || rt.Traffic != nil && rt.Traffic.Cached {
		s.Policy = cache.Shared
	}
	return s
}

// editions identifies the live releases of a route. If they differ, it has one element per replica.
type editions []int64

func editionsOf(rt *cluster.Route) editions {
	if rt.Idle && !rt.Wakes || rt.Traffic != nil && (rt.Traffic.Uncached || rt.Traffic.SignIn) { // the app or its cache is turned off
		return nil
	}
	if len(rt.Upstreams) == 0 {
		return editions{rt.Edition}
	}
	all, differ := make(editions, 0, len(rt.Upstreams)), false
	for _, u := range rt.Upstreams {
		all = append(all, u.Edition)
		differ = differ || u.Edition != all[0]
	}
	if !differ {
		return all[:1]
	}
	return all
}

// edition picks the release whose cached responses the next request may get. A canary gets its share of these too.
func (rt *route) edition() int64 {
	c := rt.canary
	switch {
	case c == nil || c.edition == 0:
		return rt.editions.pick()
	case c.turn():
		return c.edition
	}
	return slices.DeleteFunc(slices.Clone(rt.editions), func(e int64) bool { return e == c.edition }).pick()
}

// pick returns a random edition, weighted by replicas, or 0 if there is none.
func (e editions) pick() int64 {
	switch len(e) {
	case 0:
		return 0
	case 1:
		return e[0]
	}
	return e[rand.N(len(e))]
}

// editionOf returns the edition of a replica, or 0 if the replica has left the table.
func (rt *route) editionOf(up *upstream.Replica) int64 {
	if rt == nil || up == nil {
		return 0
	}
	for _, u := range rt.Upstreams {
		if u.Allocation == up.Allocation {
			return u.Edition
		}
	}
	return 0
}

// recordUse records the outcome for the log and in the Cache-Status header (RFC 9211).
func (v *cacheLookup) recordUse(h *wire.Head, use cacheUse, what string) {
	v.ex.cache = use
	v.ex.app.cached.uses[use].Add(1)
	h.Fields = slices.DeleteFunc(h.Fields, func(f wire.Field) bool { return f.Kind == wire.Plain && f.Is(cache.Targeted) })
	h.Fields = append(h.Fields, wire.Field{Name: []byte("Cache-Status"), Value: []byte(what)})
}

// serve responds with an entry. why is the Cache-Status, or "" if no replica was involved.
func (v *cacheLookup) serve(e *cache.Entry, use cacheUse, why string) reply {
	s := &cachedReply{}
	form := &e.Form
	if v.req.Gzip && !v.req.Ranged {
		if f := v.r.compressedForm(e); f != nil {
			form = f
		}
	}
	now := time.Now()
	s.body = e.Respond(&s.head, &v.req, form, now)
	if why == "" {
		v.ex.app.cached.serving.Add(1)
		v.ex.fromCache = true
		why = "paas; hit; ttl=" + strconv.FormatInt(int64((e.Fresh-now.Sub(e.Born))/time.Second), 10)
	}
	v.recordUse(&s.head, use, why)
	if string(v.q.method) == http.MethodHead {
		s.body = nil
	}
	return s
}

// cachedReply is a response that is served from memory.
type cachedReply struct {
	head wire.Head
	body []byte
}

func (s *cachedReply) Head() *wire.Head      { return &s.head }
func (s *cachedReply) ReadHead([]byte) error { return nil }
func (s *cachedReply) Trailers() []byte      { return nil }
func (s *cachedReply) Interrupt()            {}
func (s *cachedReply) Done(bool)             {}

func (s *cachedReply) Part(bool) (data []byte, done bool, err error) { return s.body, true, nil }

// servesScope reports whether t may serve the cached responses of a scope.
func (t *table) servesScope(s cache.Scope) bool {
	return slices.ContainsFunc(t.routesOf(s.App), func(rt *route) bool {
		return rt.scope(s.Edition) == s && (rt.Edition == s.Edition || slices.Contains(rt.editions, s.Edition))
	})
}
