package router

import (
	"bytes"
	"errors"
	"sync"
	"time"

	"paas/router/cache"
	"paas/router/upstream"
	"paas/router/wire"
)

// initialFillSize is the initial reservation for a response of unknown length, in bytes.
const initialFillSize = 32 << 10

// maxDetachedFill limits how long a response is read after its client left. An endless one would keep its replica busy.
const maxDetachedFill = time.Minute

var errClientLeft = errors.New("the client disconnected")

// cacheFill is a response that is being written to the cache and to the client that requested it. Buffered bytes are
// stored immediately. A goroutine reads the rest, so that a slow or departed client does not delay the requests that
// wait.
type cacheFill struct {
	r      *Router
	lookup *cacheLookup // use only the fields that outlive the request
	scope  cache.Scope
	entry  *cache.Entry
	from   reply // the replica's response
	head   wire.Head
	room   int64 // bytes reserved in the store

	mu   sync.Mutex
	more sync.Cond
	body []byte
	at   int           // bytes of body that the client has read
	all  bool          // the body is complete
	err  error         // the read error that ended the body
	gone bool          // the client has stopped reading
	left time.Duration // when gone became true
	rest reply         // if the response cannot be stored, the client reads the remainder from here
}

// fill reserves room for a response. It returns nil if there is no room, the release is no longer live, or a truncated
// body could not be detected.
func (v *cacheLookup) fill(a reply, e *cache.Entry) *cacheFill {
	if c, ok := a.(*upstream.Conn); ok && c.EndsByClose() { // a crash would look like the end of the body
		return nil
	}
	h := a.Head()
	f := &cacheFill{r: v.r, lookup: v, scope: v.scope, entry: e, from: a, room: h.Length}
	f.scope.Edition = v.r.table.Load().routeOf(v.ex).editionOf(v.ex.up)
	if h.Chunked || h.Length < 0 {
		f.room = initialFillSize
	}
	if f.scope.Edition == 0 || f.room > v.r.cache.store.Largest() || !v.r.cache.store.Reserve(f.room) {
		return nil
	}
	f.head = wire.Head{Status: h.Status, Line: e.Line, Minor: 1, Dated: true, Length: h.Length,
		Fields: append([]wire.Field(nil), e.Fields...)}
	if h.Chunked {
		f.head.Length = -1
	} else if length := h.Get("content-length"); length != nil {
		f.head.Fields = append(f.head.Fields, wire.Field{Name: []byte("Content-Length"), Value: bytes.Clone(length),
			Kind: wire.Length})
	}
	f.body = make([]byte, 0, f.room)
	f.more.L = &f.mu
	return f
}

// begin reads the buffered part of the response and returns the reply for the client.
func (f *cacheFill) begin(v *cacheLookup) reply {
	for {
		data, done, err := f.from.Part(false)
		if err != nil || !f.fits(len(data)) {
			f.body = append(f.body, data...)
			f.abandon(err)
			f.rest, f.all, f.err = f.from, done, err
			v.recordUse(&f.head, cachePass, statusPassed)
			return f
		}
		f.body = append(f.body, data...)
		if done {
			f.from.Done(v.q.progress.stopWaiting())
			f.store()
			return v.serve(f.entry, cacheMiss, v.storedStatus())
		}
		if len(data) == 0 {
			return f.readInBackground(v)
		}
	}
}

// storedStatus returns the Cache-Status of a response that is being stored.
func (v *cacheLookup) storedStatus() string {
	if v.req.Fresh() {
		return statusRequested
	}
	return statusStored
}

// readInBackground starts a goroutine that reads the rest of the response.
func (f *cacheFill) readInBackground(v *cacheLookup) reply {
	up := v.ex.up
	if !up.Hold() { // the replica is draining and must not be kept busy
		f.abandon(nil)
		f.rest = f.from
		v.recordUse(&f.head, cachePass, statusPassed)
		return f
	}
	var out reply = f
	if v.req.Conditional() && f.entry.NotModified(&v.req) {
		f.leave()
		out = v.serve(f.entry, cacheMiss, v.storedStatus())
	} else {
		v.recordUse(&f.head, cacheMiss, v.storedStatus())
	}
	v.q.progress.waitOn(f)
	alone := f.r.startBackground()
	alone.progress.admitted(v.ex)
	alone.progress.responseStarted(f.r.clock.Now())
	alone.progress.waitOn(f.from)
	f.r.active.Go(func() {
		defer f.lookup.load.queue.wakeFirst()
		defer up.Release()
		defer alone.end()
		f.readAll(&alone.progress)
	})
	return out
}

// readAll reads the response until it ends or becomes too large to store.
func (f *cacheFill) readAll(p *progressTimer) {
	for {
		data, done, err := f.from.Part(true)
		now := f.r.clock.Now()
		p.lastActivity.Store(int64(now))
		f.mu.Lock()
		fits := f.fits(len(data)) && (!f.gone || done || now-f.left < maxDetachedFill)
		f.body = append(f.body, data...)
		f.all, f.err = done && err == nil, err
		if !fits && err == nil && !done && !f.gone {
			p.stopWaiting()
			f.rest = f.from
		}
		f.more.Broadcast()
		handed := f.rest != nil
		f.mu.Unlock()
		switch {
		case handed:
			f.abandon(nil)
			return
		case err != nil || !fits:
			f.abandon(err)
			f.from.Done(p.stopWaiting() && done && err == nil)
			return
		case done:
			f.from.Done(p.stopWaiting())
			f.store()
			return
		}
	}
}

// fits reports whether n more bytes may be stored, and reserves room for them.
func (f *cacheFill) fits(n int) bool {
	need := int64(len(f.body) + n)
	if need <= f.room {
		return true
	}
	more := min(max(need, 2*f.room), f.r.cache.store.Largest()) - f.room
	if need > f.r.cache.store.Largest() || !f.r.cache.store.Reserve(more) {
		return false
	}
	f.room += more
	return true
}

// store puts the complete response into the cache, unless it was invalidated after the request began.
func (f *cacheFill) store() {
	body := f.body
	if cap(body)-len(body) > len(body)/8 {
		body = bytes.Clone(body)
	}
	f.entry.Complete(body)
	f.r.cache.store.Unreserve(f.room)
	if v := f.lookup; v.current(f.scope.Edition) {
		f.r.cache.store.Put(f.scope, string(v.key), f.entry)
		f.r.cache.flights.resumeCollapsing(f.scope.Edition, v.key)
		if !v.current(f.scope.Edition) { // invalidated during Put
			f.r.cache.store.Forget(f.scope, v.key)
		}
	}
	f.lookup.flight.end()
}

// abandon releases the reservation and lets the waiting requests go to replicas.
func (f *cacheFill) abandon(err error) {
	f.r.cache.store.Unreserve(f.room)
	if err == nil {
		f.lookup.flight.pass(f.r.clock.Wall())
	}
	f.lookup.flight.end()
}

func (f *cacheFill) Head() *wire.Head      { return &f.head }
func (f *cacheFill) ReadHead([]byte) error { return errors.ErrUnsupported } // the final head has been read

// Part returns the bytes that the client has not read yet.
func (f *cacheFill) Part(wait bool) (data []byte, done bool, err error) {
	f.mu.Lock()
	for wait && f.at == len(f.body) && !f.all && !f.gone && f.err == nil && f.rest == nil {
		f.more.Wait()
	}
	data, rest := f.body[f.at:], f.rest
	f.at = len(f.body)
	all, gone, err := f.all, f.gone, f.err
	f.mu.Unlock()
	switch {
	case gone:
		return nil, false, errClientLeft
	case all || len(data) > 0:
		return data, all, nil
	case err != nil:
		return nil, false, err
	case rest != nil:
		return rest.Part(wait)
	}
	return nil, false, nil
}

// leave records that the client has stopped reading. The caller holds mu.
func (f *cacheFill) leave() {
	if !f.gone {
		f.gone, f.left = true, f.r.clock.Now()
	}
}

func (f *cacheFill) Trailers() []byte {
	if f.rest != nil {
		return f.rest.Trailers()
	}
	return nil
}

func (f *cacheFill) Interrupt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.leave()
	if f.rest != nil {
		f.rest.Interrupt()
	}
	f.more.Broadcast()
}

func (f *cacheFill) Done(whole bool) {
	f.mu.Lock()
	f.leave()
	rest := f.rest
	f.mu.Unlock()
	if rest != nil {
		rest.Done(whole)
	}
}

// backgroundWork applies the router's timeouts to work that has no client.
type backgroundWork struct {
	r        *Router
	progress progressTimer
}

func (r *Router) startBackground() *backgroundWork {
	a := &backgroundWork{r: r}
	a.progress.limits = &r.limits
	a.progress.begin(r.clock.Now())
	r.clock.Add(a)
	return a
}

func (a *backgroundWork) end() { a.r.clock.Remove(a) }

func (a *backgroundWork) Check(now time.Duration) int32 {
	if why := a.progress.check(now); why != notEnded {
		a.progress.end(why)
	}
	return -1
}

func (a *backgroundWork) sendInterim(*wire.Head) {} // there is no client to inform

func (a *backgroundWork) Hangup() {}

func (a *backgroundWork) Drain() {}

func (a *backgroundWork) Abort() { a.progress.end(endedGone) }
