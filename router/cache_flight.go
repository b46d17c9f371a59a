package router

import (
	"context"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// newPatience bounds the wait of requests for the answer to another one, which may turn out to be for
	// one client only, or slow.
	newPatience = time.Second
	// knownPatience is the same where there was an answer for all before.
	knownPatience = 10 * time.Second
	// passTime is the time after an answer that was not for all in which requests for its address do not wait for each other.
	passTime = time.Minute
	// maxPasses bounds the addresses that are remembered so.
	maxPasses = 8192
)

// flights are the requests to replicas for which others wait.
type flights struct {
	seed maphash.Seed

	mu     sync.Mutex
	all    map[uint64]*flight
	passes map[uint64]time.Time // when they end
	// changes are the addresses that apps changed last: an answer that was on its way then is older than that.
	changes [256]uint64
	changed atomic.Uint64 // how many there were
}

// flight is one of them.
type flight struct {
	home *flights
	id   uint64
	over chan struct{} // closed when the answer is there, or none comes for the others
	once sync.Once
}

func newFlights() *flights {
	return &flights{seed: maphash.MakeSeed(), all: map[uint64]*flight{}, passes: map[uint64]time.Time{}}
}

// join returns the flight for an address; leads says that the caller has to end it. It returns nil where requests
// do not wait for each other.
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

// end lets the others look again. A nil flight has none.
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

// pass ends the flight: its answer is not for the others.
func (l *flight) pass(now time.Time) {
	if l != nil {
		l.slow(now)
		l.end()
	}
}

// slow lets later requests for the same not wait for each other for a while.
func (l *flight) slow(now time.Time) {
	l.home.mu.Lock()
	defer l.home.mu.Unlock()
	if len(l.home.passes) >= maxPasses {
		clear(l.home.passes)
	}
	l.home.passes[l.id] = now.Add(passTime)
}

// kept lets requests for an address wait for each other again, because its answers are for all.
func (f *flights) kept(edition int64, key []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.passes, f.id(edition, key))
}

// change notes that an app has changed what an address stands for.
func (f *flights) change(edition int64, key []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.changes[f.changed.Load()%uint64(len(f.changes))] = f.id(edition, key)
	f.changed.Add(1)
}

// same reports whether an address is known to stand for the same as when so many had been changed.
func (f *flights) same(changed uint64, edition int64, key []byte) bool {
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

// wait returns when the flight is over, the patience is, or the client's time. It reports whether it was the first.
func (l *flight) wait(p *pace, patience time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	p.on(waiter(cancel))
	defer p.off()
	select {
	case <-l.over:
		return true
	case <-ctx.Done():
		return false
	}
}
