package upstream

import (
	"sync/atomic"
	"time"
)

const (
	// MinSlots is the number of requests that a replica gets before its speed is known.
	MinSlots = 8
	// backlogTime limits the queue inside a replica, as the time that it takes to work off.
	backlogTime = time.Second
	// queueingSlack is a tolerance: a response that takes at most 1.5 times the fastest one plus this much was not
	// queued.
	queueingSlack = 100 * time.Millisecond
	// growth is the factor by which a replica's requests may exceed its observed concurrency.
	growth = 4
)

// backlog estimates how many requests are queued inside a replica, from the order and latency of its responses. A
// request that a later one has overtaken is not queued: the replica is working on it or holding it on purpose. The zero
// value suits a new replica.
type backlog struct {
	sent          atomic.Int64 // sequence number of the last request
	lastResponded atomic.Int64 // the highest sequence number with a response
	interval      atomic.Int64 // latest estimate of the nanoseconds between responses
	fastest       atomic.Int64 // lowest latency in nanoseconds; 0 before the first response
	concurrency   atomic.Int64 // the most concurrent requests that did not delay a later one
}

// Ticket is the position of a request in a replica's backlog.
type Ticket struct {
	number int64
	ahead  int64 // requests that may delay it, including itself
}

// enter counts a request that is sent.
func (b *backlog) enter() Ticket {
	n := b.sent.Add(1)
	return Ticket{n, max(1, n-b.lastResponded.Load())}
}

// responded records the latency of the request with ticket t. A request that later ones have overtaken is ignored.
func (b *backlog) responded(t Ticket, took time.Duration) {
	for {
		newest := b.lastResponded.Load()
		if t.number <= newest {
			return
		}
		if b.lastResponded.CompareAndSwap(newest, t.number) {
			break
		}
	}
	took = max(1, took)
	b.interval.Store(max(1, int64(took)/t.ahead))
	quick := time.Duration(b.fastest.Load())
	if quick == 0 || took < quick { // a race may keep the slower of two, which is close enough
		quick = took
		b.fastest.Store(int64(took))
	}
	if t.ahead > b.concurrency.Load() && took <= quick+quick/2+queueingSlack {
		b.concurrency.Store(t.ahead)
	}
}

// full reports whether a replica with load requests in flight should get no more: it has far more than its observed
// concurrency, and more than it can serve within backlogTime.
func (b *backlog) full(load int64) bool {
	n := min(load, b.sent.Load()-b.lastResponded.Load())
	if n < max(MinSlots, growth*b.concurrency.Load()) {
		return false
	}
	pace := b.interval.Load()
	return pace == 0 || n >= int64(backlogTime)/pace
}
