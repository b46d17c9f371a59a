package router

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/router/cache"
	"paas/router/upstream"
	"paas/router/wire"
)

// cacheUse says what the cache did for a request.
type cacheUse uint8

const (
	cacheOut   cacheUse = iota // nothing: the app has no answers for it
	cacheHit                   // no replica was asked
	cacheStale                 // no replica was asked yet, or none answered
	cacheMiss                  // a replica was asked, and the answer is kept
	cachePass                  // a replica was asked, and the answer is for this client only
)

// appCache counts the uses of an app's answers, and says whether there are any.
type appCache struct {
	shares  atomic.Bool   // one answer was for all clients, so the next may be, too
	purges  atomic.Uint64 // what is on its way when it rises is older than that
	serving atomic.Int64  // requests that are being answered without a replica
	uses    [cachePass + 1]atomic.Uint64
}

// String returns the word for the request log.
func (u cacheUse) String() string { return [...]string{"", "hit", "stale", "miss", "pass"}[u] }

// leave ends what serve began.
func (c *appCache) leave(ex *exchange) {
	if ex.unasked {
		c.serving.Add(-1)
	}
}

// visit is a request that the cache may answer.
type visit struct {
	r      *Router
	ex     *exchange
	q      *request
	asked  cache.Request
	scope  cache.Scope
	key    []byte
	load   *appLoad
	flight *flight // that it leads; nil if none
	// When the request came: what was purged of the app, and how many addresses had been changed.
	purges, changed uint64
}

// current reports whether an answer to the request is still worth keeping for a release.
func (v *visit) current(edition int64) bool {
	return edition != 0 && v.load.cached.purges.Load() == v.purges && v.r.cache.flights.same(v.changed, edition, v.key)
}

// ask answers a request from the cache, or lets a replica answer.
func (r *Router) ask(ex *exchange, q *request) (reply, error) {
	plain := q.repeats && !ex.upgrade && !ex.grpc && ex.app != nil && (string(q.method) == http.MethodGet || string(q.method) == http.MethodHead)
	if plain && ex.app.cached.shares.Load() {
		if v := r.visit(ex, q); v != nil {
			return v.answer()
		}
		return r.forward(ex, q)
	}
	a, err := r.forward(ex, q)
	if err != nil || ex.app == nil {
		return a, err
	}
	switch h := a.Head(); {
	case plain && h.Status >= 200 && cache.MayShare(h):
		if v := r.visit(ex, q); v != nil {
			ex.app.cached.shares.Store(true)
			return v.take(a, nil), nil
		}
	case !safe(q.method) && h.Status < http.StatusBadRequest && ex.app.cached.shares.Load():
		r.outdate(ex, q)
	}
	return a, nil
}

// safe reports whether a method changes nothing in the app.
func safe(method []byte) bool {
	switch string(method) {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return true
	}
	return false
}

// visit looks up where answers to a request would be; nil if its app's are not kept.
func (r *Router) visit(ex *exchange, q *request) *visit {
	rt := r.table.Load().route(ex.host)
	if rt == nil {
		return nil
	}
	edition := rt.edition()
	if edition == 0 {
		return nil
	}
	v := &visit{r: r, ex: ex, q: q, load: ex.load, asked: cache.ReadRequest(q.out), scope: rt.scope(edition),
		purges: ex.load.cached.purges.Load(), changed: r.cache.flights.changed.Load()}
	v.key = ex.address(make([]byte, 0, 128), q.out)
	return v
}

// address names what a request asks for: with all that the router tells the app of it, and that links in the answer
// may be made of. The client's own address is left out.
func (ex *exchange) address(out, head []byte) []byte {
	out = append(append(append(out, ex.scheme...), "://"...), ex.public...)
	if ex.public != ex.authority {
		out = append(append(out, '|'), ex.authority...)
	}
	return append(out, targetOf(head)...)
}

// targetOf is the second word of a request's head.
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

// outdate forgets what the cache has of an address, because the app has changed it (RFC 9111, 4.4).
func (r *Router) outdate(ex *exchange, q *request) {
	rt := r.table.Load().route(ex.host)
	if rt == nil {
		return
	}
	key := ex.address(nil, q.out)
	for _, edition := range rt.editions {
		r.cache.flights.change(edition, key)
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

// editions are those of the releases that serve, one for each replica if they differ.
type editions []int64

func editionsOf(rt *cluster.Route) editions {
	if rt.Idle && !rt.Wakes || rt.Traffic != nil && rt.Traffic.Uncached { // the app is switched off, or its cache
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

// edition returns the release whose answers the next request may get. A canary gets its share of these, too.
func (rt *route) edition() int64 {
	c := rt.canary
	switch {
	case c == nil || c.edition == 0:
		return rt.editions.one()
	case c.turn():
		return c.edition
	}
	return slices.DeleteFunc(slices.Clone(rt.editions), func(e int64) bool { return e == c.edition }).one()
}

// one returns the release whose answers a request may get: while several serve, each as often as it has replicas.
func (e editions) one() int64 {
	switch len(e) {
	case 0:
		return 0
	case 1:
		return e[0]
	}
	return e[rand.N(len(e))]
}

// editionOf is the release of the replica that answers; 0 if that has left the table.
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

// note says in the answer's head, and for the log, what the cache did (RFC 9211).
func (v *visit) note(h *wire.Head, use cacheUse, what string) {
	v.ex.cache = use
	v.ex.app.cached.uses[use].Add(1)
	h.Fields = slices.DeleteFunc(h.Fields, func(f wire.Field) bool { return f.Kind == wire.Plain && f.Is(cache.Targeted) })
	h.Fields = append(h.Fields, wire.Field{Name: []byte("Cache-Status"), Value: []byte(what)})
}

// serve answers with an entry. why is empty if no replica was asked.
func (v *visit) serve(e *cache.Entry, use cacheUse, why string) reply {
	s := &served{}
	form := &e.Form
	if v.asked.Gzip && !v.asked.Ranged {
		if f := v.r.smaller(e); f != nil {
			form = f
		}
	}
	now := time.Now()
	s.body = e.Answer(&s.answer, &v.asked, form, now)
	if why == "" {
		v.ex.app.cached.serving.Add(1)
		v.ex.unasked = true
		why = "paas; hit; ttl=" + strconv.FormatInt(int64((e.Fresh-now.Sub(e.Born))/time.Second), 10)
	}
	v.note(&s.answer, use, why)
	if string(v.q.method) == http.MethodHead {
		s.body = nil
	}
	return s
}

// served is an answer that is in memory.
type served struct {
	answer wire.Head
	body   []byte
}

func (s *served) Head() *wire.Head      { return &s.answer }
func (s *served) ReadHead([]byte) error { return nil }
func (s *served) Trailers() []byte      { return nil }
func (s *served) Interrupt()            {}
func (s *served) Done(bool)             {}

func (s *served) Part(bool) (data []byte, done bool, err error) { return s.body, true, nil }

// serves says which releases a table's apps have answers of.
func (t *table) serves() func(cache.Scope) bool {
	all := sync.OnceValue(func() map[cache.Scope]bool { // most tables come while nothing is kept
		all := make(map[cache.Scope]bool, len(t.routes))
		for _, rt := range t.routes {
			all[rt.scope(rt.Edition)] = true
			for _, edition := range rt.editions {
				all[rt.scope(edition)] = true
			}
		}
		return all
	})
	return func(s cache.Scope) bool { return all()[s] }
}
