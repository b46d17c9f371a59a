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

// firstRoom is the memory that an answer of unknown length gets at first, in bytes.
const firstRoom = 32 << 10

// aloneFor limits how long an answer is read for the cache alone: one without an end would keep its replica busy.
const aloneFor = time.Minute

var errClientLeft = errors.New("the client has left")

// fill is an answer on its way into the cache, and to the client that asked for it. What is here at once is kept at
// once. For the rest a goroutine reads: neither a slow client nor one that leaves is in the way of the others.
type fill struct {
	r      *Router
	visit  *visit // of its request only what outlives that
	scope  cache.Scope
	entry  *cache.Entry
	from   reply // that the goroutine reads
	answer wire.Head
	room   int64 // reserved in the store

	mu   sync.Mutex
	more sync.Cond
	body []byte
	at   int           // of body: what the client has
	all  bool          // the body is complete
	err  error         // no more comes
	gone bool          // the client wants nothing more
	left time.Duration // when gone became true
	rest reply         // what the client reads itself, because it is too large to be kept; nil if nothing is
}

// fill makes room for an answer; nil if there is none, no release to keep it for, or no end that shows it to be whole.
func (v *visit) fill(a reply, e *cache.Entry) *fill {
	if c, ok := a.(*upstream.Conn); ok && c.EndsByClose() { // a replica that crashed ends it, too
		return nil
	}
	h := a.Head()
	f := &fill{r: v.r, visit: v, scope: v.scope, entry: e, from: a, room: h.Length}
	f.scope.Edition = v.r.table.Load().route(v.ex.host).editionOf(v.ex.up)
	if h.Chunked || h.Length < 0 {
		f.room = firstRoom
	}
	if f.scope.Edition == 0 || f.room > v.r.cache.store.Largest() || !v.r.cache.store.Reserve(f.room) {
		return nil
	}
	f.answer = wire.Head{Status: h.Status, Line: e.Line, Minor: 1, Dated: true, Length: h.Length, Fields: append([]wire.Field(nil), e.Fields...)}
	if h.Chunked {
		f.answer.Length = -1
	} else if length := h.Get("content-length"); length != nil {
		f.answer.Fields = append(f.answer.Fields, wire.Field{Name: []byte("Content-Length"), Value: bytes.Clone(length), Kind: wire.Length})
	}
	f.body = make([]byte, 0, f.room)
	f.more.L = &f.mu
	return f
}

// begin reads what is here, and returns what the client gets.
func (f *fill) begin(v *visit) reply {
	for {
		data, done, err := f.from.Part(false)
		if err != nil || !f.fits(len(data)) {
			f.body = append(f.body, data...)
			f.giveUp(err)
			f.rest, f.all, f.err = f.from, done, err
			v.note(&f.answer, cachePass, statusPassed)
			return f
		}
		f.body = append(f.body, data...)
		if done {
			f.from.Done(v.q.pace.off())
			f.keep()
			return v.serve(f.entry, cacheMiss, v.kept())
		}
		if len(data) == 0 {
			return f.goOn(v)
		}
	}
}

// kept says in Cache-Status why a replica was asked.
func (v *visit) kept() string {
	if v.asked.Fresh() {
		return statusAsked
	}
	return statusKept
}

// goOn lets a goroutine read the rest.
func (f *fill) goOn(v *visit) reply {
	up := v.ex.up
	if !up.Hold() { // it has left the table, and is not to be kept busy
		f.giveUp(nil)
		f.rest = f.from
		v.note(&f.answer, cachePass, statusPassed)
		return f
	}
	var out reply = f
	if v.asked.Conditional() && f.entry.Known(&v.asked) {
		f.leave()
		out = v.serve(f.entry, cacheMiss, v.kept())
	} else {
		v.note(&f.answer, cacheMiss, v.kept())
	}
	v.q.pace.on(f)
	alone := f.r.alone()
	alone.pace.answered()
	alone.pace.on(f.from)
	f.r.active.Go(func() {
		defer f.visit.load.line.moved()
		defer up.Release()
		defer alone.end()
		f.readAll(&alone.pace)
	})
	return out
}

// readAll reads the answer to its end, or until it is too large.
func (f *fill) readAll(p *pace) {
	for {
		data, done, err := f.from.Part(true)
		now := f.r.clock.Now()
		p.moved.Store(int64(now))
		f.mu.Lock()
		fits := f.fits(len(data)) && (!f.gone || done || now-f.left < aloneFor)
		f.body = append(f.body, data...)
		f.all, f.err = done && err == nil, err
		if !fits && err == nil && !done && !f.gone {
			p.off()
			f.rest = f.from
		}
		f.more.Broadcast()
		handed := f.rest != nil
		f.mu.Unlock()
		switch {
		case handed:
			f.giveUp(nil)
			return
		case err != nil || !fits:
			f.giveUp(err)
			f.from.Done(p.off() && done && err == nil)
			return
		case done:
			f.from.Done(p.off())
			f.keep()
			return
		}
	}
}

// fits reports whether n more bytes may be kept, and makes room for them.
func (f *fill) fits(n int) bool {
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

// keep puts the whole answer into the store, unless something was changed since the app was asked.
func (f *fill) keep() {
	body := f.body
	if cap(body)-len(body) > len(body)/8 {
		body = bytes.Clone(body)
	}
	f.entry.Complete(body)
	f.r.cache.store.Unreserve(f.room)
	if v := f.visit; v.current(f.scope.Edition) {
		f.r.cache.store.Put(f.scope, string(v.key), f.entry)
		f.r.cache.flights.kept(f.scope.Edition, v.key)
		if !v.current(f.scope.Edition) { // since a moment ago
			f.r.cache.store.Forget(f.scope, v.key)
		}
	}
	f.visit.flight.end()
}

// giveUp lets the others ask for themselves.
func (f *fill) giveUp(err error) {
	f.r.cache.store.Unreserve(f.room)
	if err == nil {
		f.visit.flight.pass(f.r.clock.Wall())
	}
	f.visit.flight.end()
}

func (f *fill) Head() *wire.Head      { return &f.answer }
func (f *fill) ReadHead([]byte) error { return errors.ErrUnsupported } // it has been read

// Part returns what the client does not have yet.
func (f *fill) Part(wait bool) (data []byte, done bool, err error) {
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

// leave notes that the client wants nothing more. The caller holds mu.
func (f *fill) leave() {
	if !f.gone {
		f.gone, f.left = true, f.r.clock.Now()
	}
}

func (f *fill) Trailers() []byte {
	if f.rest != nil {
		return f.rest.Trailers()
	}
	return nil
}

func (f *fill) Interrupt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.leave()
	if f.rest != nil {
		f.rest.Interrupt()
	}
	f.more.Broadcast()
}

func (f *fill) Done(whole bool) {
	f.mu.Lock()
	f.leave()
	rest := f.rest
	f.mu.Unlock()
	if rest != nil {
		rest.Done(whole)
	}
}

// alone is the pace of work that goes on without a client.
type alone struct {
	r    *Router
	pace pace
}

func (r *Router) alone() *alone {
	a := &alone{r: r}
	a.pace.limits = &r.limits
	a.pace.begin(r.clock.Now())
	r.clock.Add(a)
	return a
}

func (a *alone) end() { a.r.clock.Remove(a) }

func (a *alone) Check(now time.Duration) int32 {
	if why := a.pace.judge(now); why != notEnded {
		a.pace.end(why)
	}
	return -1
}

func (a *alone) early(*wire.Head) {} // for clients

func (a *alone) Hangup() {}

func (a *alone) Drain() {}

func (a *alone) Abort() { a.pace.end(endedGone) }
