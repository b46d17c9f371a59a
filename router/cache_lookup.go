package router

import (
	"bytes"
	"net/http"
	"slices"
	"time"

	"paas/router/cache"
)

// Values of Cache-Status for requests that involved a replica (RFC 9211, 2).
const (
	statusStored    = "paas; fwd=miss; stored"
	statusRequested = "paas; fwd=request; stored"
	statusPassed    = "paas; fwd=miss"
	statusRenewed   = "paas; fwd=stale; fwd-status=304"
	statusBypassed  = "paas; fwd=request"
	statusCollapsed = "paas; fwd=miss; collapsed"
	statusErrors    = "paas; fwd=stale; detail=stale-if-error"
)

// respond serves the request from an entry, waits for a response in flight, or forwards the request.
func (v *cacheLookup) respond() (reply, error) {
	if v.req.Bypass {
		return v.pass(statusBypassed)
	}
	for waited := false; ; waited = true {
		now := time.Now()
		e, use := v.r.cache.store.Find(v.scope, v.key, &v.req), cache.MustRevalidate
		if e != nil {
			use = e.At(&v.req, now)
		}
		switch {
		case use == cache.Usable && waited:
			return v.serve(e, cacheHit, statusCollapsed), nil
		case use == cache.Usable:
			return v.serve(e, cacheHit, ""), nil
		case use == cache.StaleWhileRevalidate:
			v.refresh(e)
			return v.serve(e, cacheStale, ""), nil
		case v.req.Head, e == nil && v.req.Ranged: // the response could not be stored
			return v.pass(statusPassed)
		}
		f, leads := v.r.cache.flights.join(v.scope.Edition, v.key, now)
		switch patience := newKeyWait; {
		case leads:
			v.flight = f
			return v.lead(e, use)
		case f == nil:
			return v.lead(e, use)
		case e != nil:
			patience = knownKeyWait
			fallthrough
		default:
			if !v.wait(f, patience, now) || waited {
				return v.lead(e, use)
			}
		}
	}
}

// wait reports whether a flight that was joined at now ended in time. After a timeout, later requests are not
// collapsed. A client that leaves does not count as a timeout.
func (v *cacheLookup) wait(f *flight, patience time.Duration, now time.Time) bool {
	if f.wait(v.q.progress, patience) {
		return true
	}
	if v.q.progress.endCause() == notEnded {
		f.stopCollapsing(now)
	}
	return false
}

// pass forwards the request without storing the response.
func (v *cacheLookup) pass(why string) (reply, error) {
	a, err := v.r.forward(v.ex, v.q)
	if err == nil {
		v.recordUse(a.Head(), cachePass, why)
	}
	return a, err
}

// lead fetches a response that may be stored, or revalidates the entry e.
func (v *cacheLookup) lead(e *cache.Entry, use cache.Use) (reply, error) {
	old, own := e, v.q.out
	if old != nil && !old.CanRevalidate() {
		old = nil
	}
	if old != nil || v.flight != nil && v.req.Partial() {
		v.q.out = cache.Revalidating(own, old)
	}
	a, err := v.r.forward(v.ex, v.q)
	v.q.out = own
	if err == nil && a.Head().Status < http.StatusInternalServerError {
		return v.handleResponse(a, old), nil
	}
	v.flight.end()
	if use >= cache.StaleIfError && v.q.progress.endCause() == notEnded {
		if err == nil {
			v.q.progress.stopWaiting()
			a.Done(false)
		}
		v.ex.release()
		v.ex.countHidden(http.StatusBadGateway)
		return v.serve(e, cacheStale, statusErrors), nil
	}
	if err == nil {
		v.recordUse(a.Head(), cachePass, statusPassed)
	}
	return a, err
}

// countHidden adds a response that the client does not receive to the canary statistics.
func (ex *exchange) countHidden(status int) {
	ex.status = status // until the client's status is known
	ex.countForCanary()
	ex.stats = nil
}

// handleResponse stores a response if it is cacheable. old is the entry that is being revalidated, or nil.
func (v *cacheLookup) handleResponse(a reply, old *cache.Entry) reply {
	h, now := a.Head(), time.Now()
	if h.Status < 200 {
		v.req = cache.ReadRequest(bytes.Clone(v.q.out)) // out is returned to the pool before the final response
		return &interimReply{a, v, old}
	}
	if h.Status == http.StatusNotModified && old != nil {
		return v.renew(a, old, now)
	}
	terms, ok := cache.Cacheability(h, &v.req, v.scope.Policy, now)
	if !ok || string(v.q.method) != http.MethodGet {
		v.flight.pass(now)
		v.recordUse(h, cachePass, statusPassed)
		return a
	}
	f := v.fill(a, cache.NewEntry(h, &v.req, terms, v.r.clock.Date()))
	if f == nil {
		v.flight.pass(now)
		v.recordUse(h, cachePass, statusPassed)
		return a
	}
	return f.begin(v)
}

// renew stores an entry again after a 304 response.
func (v *cacheLookup) renew(a reply, old *cache.Entry, now time.Time) reply {
	e, ok := old.Renewed(a.Head(), &v.req, v.scope.Policy, now, v.r.clock.Date())
	a.Done(v.q.progress.stopWaiting())
	if !ok {
		v.r.cache.store.Forget(v.scope, v.key)
	} else if edition := v.r.table.Load().routeOf(v.ex).editionOf(v.ex.up); edition == v.scope.Edition && v.current(edition) {
		v.r.cache.store.Put(v.scope, string(v.key), e)
	}
	v.flight.end()
	return v.serve(e, cacheMiss, statusRenewed)
}

// interimReply is a response that begins with 1xx heads.
type interimReply struct {
	reply
	lookup *cacheLookup
	old    *cache.Entry
}

func (p *interimReply) ReadHead(method []byte) error {
	err := p.reply.ReadHead(method)
	if err == nil && p.Head().Status >= 200 {
		p.reply = p.lookup.handleResponse(p.reply, p.old)
	}
	return err
}

func (p *interimReply) Done(whole bool) {
	p.lookup.flight.end() // in case no final head arrived
	p.reply.Done(whole)
}

// refresh revalidates an entry in the background while clients receive the stale one.
func (v *cacheLookup) refresh(old *cache.Entry) {
	f, leads := v.r.cache.flights.join(v.scope.Edition, v.key, time.Now())
	if !leads {
		return
	}
	if !v.ex.app.enter(int64(v.r.limits.InFlight)) {
		f.end()
		return
	}
	ex := &exchange{origin: v.ex.origin, start: time.Now(), host: v.ex.host, authority: v.ex.authority, load: v.ex.app,
		app: &appLoad{}, route: v.ex.route, policy: v.ex.policy}
	ex.id = newRequestID()
	alone := v.r.startBackground()
	alone.progress.admitted(ex)
	q := &request{method: []byte(http.MethodGet), out: cache.Revalidating(v.q.out, old), repeats: true, client: alone,
		progress: &alone.progress}
	again := &cacheLookup{r: v.r, ex: ex, q: q, req: cache.ReadRequest(q.out), load: v.load, scope: v.scope,
		key: slices.Clone(v.key), flight: f,
		purges: v.purges, changed: v.changed}
	v.r.active.Go(func() {
		defer alone.end()
		defer f.end()
		defer ex.load.leave()
		defer ex.release()
		again.replace(old)
	})
}

// replace sends the request of refresh and reads the response to its end.
func (v *cacheLookup) replace(old *cache.Entry) {
	a, err := v.r.forward(v.ex, v.q)
	if err != nil {
		v.ex.countHidden(http.StatusBadGateway)
		return
	}
	v.ex.heard()
	for a.Head().Status < 200 && err == nil {
		err = a.ReadHead(v.q.method)
	}
	if err != nil || a.Head().Status >= http.StatusInternalServerError {
		v.ex.countHidden(http.StatusBadGateway)
		v.q.progress.stopWaiting()
		a.Done(false)
		return
	}
	v.ex.countHidden(a.Head().Status)
	v.q.progress.responseStarted(v.r.clock.Now())
	a = v.handleResponse(a, old)
	for done := false; !done && err == nil; {
		_, done, err = a.Part(true)
		v.q.progress.lastActivity.Store(int64(v.r.clock.Now()))
	}
	a.Done(v.q.progress.stopWaiting() && err == nil)
}
