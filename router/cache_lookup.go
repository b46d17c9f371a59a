package router

import (
	"bytes"
	"net/http"
	"slices"
	"time"

	"paas/router/cache"
)

// What Cache-Status says of requests for which a replica was asked (RFC 9211, 2).
const (
	statusKept      = "paas; fwd=miss; stored"
	statusAsked     = "paas; fwd=request; stored"
	statusPassed    = "paas; fwd=miss"
	statusRenewed   = "paas; fwd=stale; fwd-status=304"
	statusUnsuited  = "paas; fwd=request"
	statusCollapsed = "paas; fwd=miss; collapsed"
	statusErrors    = "paas; fwd=stale; detail=stale-if-error"
)

// answer finds an entry for the request, waits for one that is on its way, or asks a replica.
func (v *visit) answer() (reply, error) {
	if v.asked.Unsuited {
		return v.pass(statusUnsuited)
	}
	for waited := false; ; waited = true {
		now := time.Now()
		e, use := v.r.cache.store.Find(v.scope, v.key, &v.asked), cache.Useless
		if e != nil {
			use = e.At(&v.asked, now)
		}
		switch {
		case use == cache.Good && waited:
			return v.serve(e, cacheHit, statusCollapsed), nil
		case use == cache.Good:
			return v.serve(e, cacheHit, ""), nil
		case use == cache.WhileAsking:
			v.refresh(e)
			return v.serve(e, cacheStale, ""), nil
		case v.asked.Head, e == nil && v.asked.Ranged: // no answer to that could be kept
			return v.pass(statusPassed)
		}
		f, leads := v.r.cache.flights.join(v.scope.Edition, v.key, now)
		switch patience := newPatience; {
		case leads:
			v.flight = f
			return v.lead(e, use)
		case f == nil:
			return v.lead(e, use)
		case e != nil:
			patience = knownPatience
			fallthrough
		default:
			if !v.wait(f, patience, now) || waited {
				return v.lead(e, use)
			}
		}
	}
}

// wait reports whether a flight that was joined at now ended in time. If not, later requests do not wait, unless it is
// the client that left: that says nothing of the answer.
func (v *visit) wait(f *flight, patience time.Duration, now time.Time) bool {
	if f.wait(v.q.pace, patience) {
		return true
	}
	if v.q.pace.why() == notEnded {
		f.slow(now)
	}
	return false
}

// pass lets a replica answer for this client only.
func (v *visit) pass(why string) (reply, error) {
	a, err := v.r.forward(v.ex, v.q)
	if err == nil {
		v.note(a.Head(), cachePass, why)
	}
	return a, err
}

// lead asks a replica for an answer that others may get, too, or whether an old one is still good.
func (v *visit) lead(e *cache.Entry, use cache.Use) (reply, error) {
	old, own := e, v.q.out
	if old != nil && !old.Validates() {
		old = nil
	}
	if old != nil || v.flight != nil && v.asked.Partial() {
		v.q.out = cache.Revalidating(own, old)
	}
	a, err := v.r.forward(v.ex, v.q)
	v.q.out = own
	if err == nil && a.Head().Status < http.StatusInternalServerError {
		return v.take(a, old), nil
	}
	v.flight.end()
	if use >= cache.AfterErrors && v.q.pace.why() == notEnded {
		if err == nil {
			v.q.pace.off()
			a.Done(false)
		}
		v.ex.release()
		v.ex.judge(http.StatusBadGateway)
		return v.serve(e, cacheStale, statusErrors), nil
	}
	if err == nil {
		v.note(a.Head(), cachePass, statusPassed)
	}
	return a, err
}

// judge counts what a replica answered, and the client does not get, where its release is compared with another one.
func (ex *exchange) judge(status int) {
	ex.status = status // until the client's own is known
	ex.countForCanary()
	ex.side = nil
}

// take decides what becomes of an answer, which may be to the question whether old is still good.
func (v *visit) take(a reply, old *cache.Entry) reply {
	h, now := a.Head(), time.Now()
	if h.Status < 200 {
		v.asked = cache.ReadRequest(bytes.Clone(v.q.out)) // the answer comes when out was given back
		return &preceded{a, v, old}
	}
	if h.Status == http.StatusNotModified && old != nil {
		return v.renew(a, old, now)
	}
	terms, ok := cache.Judge(h, &v.asked, v.scope.Policy, now)
	if !ok || string(v.q.method) != http.MethodGet {
		v.flight.pass(now)
		v.note(h, cachePass, statusPassed)
		return a
	}
	f := v.fill(a, cache.NewEntry(h, &v.asked, terms, v.r.clock.Date()))
	if f == nil {
		v.flight.pass(now)
		v.note(h, cachePass, statusPassed)
		return a
	}
	return f.begin(v)
}

// renew keeps an entry that the app has confirmed.
func (v *visit) renew(a reply, old *cache.Entry, now time.Time) reply {
	e, ok := old.Renewed(a.Head(), &v.asked, v.scope.Policy, now, v.r.clock.Date())
	a.Done(v.q.pace.off())
	if !ok {
		v.r.cache.store.Forget(v.scope, v.key)
	} else if edition := v.r.table.Load().route(v.ex.host).editionOf(v.ex.up); edition == v.scope.Edition && v.current(edition) {
		v.r.cache.store.Put(v.scope, string(v.key), e)
	}
	v.flight.end()
	return v.serve(e, cacheMiss, statusRenewed)
}

// preceded is an answer before which others with a status of 1xx come.
type preceded struct {
	reply
	visit *visit
	old   *cache.Entry
}

func (p *preceded) ReadHead(method []byte) error {
	err := p.reply.ReadHead(method)
	if err == nil && p.Head().Status >= 200 {
		p.reply = p.visit.take(p.reply, p.old)
	}
	return err
}

func (p *preceded) Done(whole bool) {
	p.visit.flight.end() // if it never came to an answer
	p.reply.Done(whole)
}

// refresh asks a replica for a new answer, while clients get the old one.
func (v *visit) refresh(old *cache.Entry) {
	f, leads := v.r.cache.flights.join(v.scope.Edition, v.key, time.Now())
	if !leads {
		return
	}
	if !v.ex.app.enter(int64(v.r.limits.InFlight)) {
		f.end()
		return
	}
	ex := &exchange{origin: v.ex.origin, start: time.Now(), host: v.ex.host, authority: v.ex.authority, load: v.ex.app, app: &appLoad{}}
	ex.id = newRequestID()
	alone := v.r.alone()
	q := &request{method: []byte(http.MethodGet), out: cache.Revalidating(v.q.out, old), repeats: true, client: alone, pace: &alone.pace}
	again := &visit{r: v.r, ex: ex, q: q, asked: cache.ReadRequest(q.out), load: v.load, scope: v.scope, key: slices.Clone(v.key), flight: f,
		purges: v.purges, changed: v.changed}
	v.r.active.Go(func() {
		defer alone.end()
		defer f.end()
		defer ex.load.leave()
		defer ex.release()
		again.replace(old)
	})
}

// replace asks for the answer that refresh wants, and reads it to its end.
func (v *visit) replace(old *cache.Entry) {
	a, err := v.r.forward(v.ex, v.q)
	if err != nil {
		v.ex.judge(http.StatusBadGateway)
		return
	}
	v.ex.heard()
	for a.Head().Status < 200 && err == nil {
		err = a.ReadHead(v.q.method)
	}
	if err != nil || a.Head().Status >= http.StatusInternalServerError {
		v.ex.judge(http.StatusBadGateway)
		v.q.pace.off()
		a.Done(false)
		return
	}
	v.ex.judge(a.Head().Status)
	v.q.pace.answered()
	a = v.take(a, old)
	for done := false; !done && err == nil; {
		_, done, err = a.Part(true)
		v.q.pace.moved.Store(int64(v.r.clock.Now()))
	}
	a.Done(v.q.pace.off() && err == nil)
}
