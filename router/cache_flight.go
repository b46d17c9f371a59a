package router

import (
	"context"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// newKeyWait bounds how long a request waits for another one's response, which may turn out to be private or slow.
	newKeyWait = time.Second
	// knownKeyWait replaces newKeyWait for a key that already had a cacheable response.
	knownKeyWait = 10 * time.Second
	// passTime is how long requests for a key are not collapsed after an uncacheable response.
	passTime = time.Minute
	// maxPasses bounds the number of keys in that state.
	maxPasses = 8192
)

// flights collapses concurrent requests for the same key into one request to a replica.
type flights struct {
	seed maphash.Seed

	mu     sync.Mutex
	all    map[uint64]*flight
	passes map[uint64]time.Time // keys that are not collapsed, and until when
	// changes is a ring of the most recently invalidated keys. A response that was in flight at that time is outdated.
	changes [256]uint64
	changed atomic.Uint64 // total number of invalidations
}

// flight is a request to a replica for which other requests wait.
type flight struct {
	home *flights
	id   uint64
	over chan struct{} // closed when the response is stored, or will not be
	once sync.Once
}

func newFlights() *flights {
	return &flights{seed: maphash.MakeSeed(), all: map[uint64]*flight{}, passes: map[uint64]time.Time{}}
}

// join returns the flight for a key, or nil if requests for the key are not collapsed. If leads is set, the caller must
// end the flight.
func (f *flights) join(edition int64, key []byte, now time.Time) (l *flight, leads bool) {
	id := f.id(edition, key)
	f.mu.Lock()
	defer f.mu.Unlock()
	if until, ok := f.passes[id]; ok {
		if now.Before(until) {
			return nil, false
		}
		delete(f.passes, id)
	}
	if l = f.all[id]; l != nil {
		return l, false
	}
	l = &flight{home: f, id: id, over: make(chan struct{})}
	f.all[id] = l
	return l, true
}

// end wakes the waiting requests. It does nothing if l is nil.
func (l *flight) end() {
	if l == nil {
		return
	}
	l.once.Do(func() {
		l.home.mu.Lock()
		delete(l.home.all, l.id)
		l.home.mu.Unlock()
		close(l.over)
	})
}

// pass ends a flight whose response cannot be shared.
func (l *flight) pass(now time.Time) {
	if l != nil {
		l.stopCollapsing(now)
		l.end()
	}
}

// stopCollapsing stops collapsing requests for the flight's key during passTime.
func (l *flight) stopCollapsing(now time.Time) {
	l.home.mu.Lock()
	defer l.home.mu.Unlock()
	if len(l.home.passes) >= maxPasses {
		clear(l.home.passes)
	}
	l.home.passes[l.id] = now.Add(passTime)
}

// resumeCollapsing collapses requests for a key again, after it had a cacheable response.
func (f *flights) resumeCollapsing(edition int64, key []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.passes, f.id(edition, key))
}

// invalidate records that an app has changed the resource at a key.
func (f *flights) invalidate(edition int64, key []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.changes[f.changed.Load()%uint64(len(f.changes))] = f.id(edition, key)
	f.changed.Add(1)
}

// unchangedSince reports whether a key is known not to have been invalidated since the counter had the value changed.
func (f *flights) unchangedSince(changed uint64, edition int64, key []byte) bool {
	now := f.changed.Load()
	if now == changed {
		return true
	}
	if now-changed > uint64(len(f.changes)) {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, mark := f.id(edition, key), changed; mark < now; mark++ {
		if f.changes[mark%uint64(len(f.changes))] == id {
			return false
		}
	}
	return true
}

func (f *flights) id(edition int64, key []byte) uint64 {
	return maphash.Bytes(f.seed, key) ^ uint64(edition)
}

// wait blocks until the flight ends, patience passes or the exchange is interrupted. It reports whether the flight
// ended.
func (l *flight) wait(p *progressTimer, patience time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	p.waitOn(waiter(cancel))
	defer p.stopWaiting()
	select {
	case <-l.over:
		return true
	case <-ctx.Done():
		return false
	}
}
