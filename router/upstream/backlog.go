package upstream

import (
	"sync/atomic"
	"time"
)

const (
	// MinSlots is the number of requests that a replica gets before its speed is known.
	MinSlots = 8
	// backlogTime limits the work that waits inside a replica: more would take longer than this.
	backlogTime = time.Second
	// queueingSlack is the delay that proves no queue: an answer that takes 1.5 times as long as the quickest one and this much more did not wait.
	queueingSlack = 100 * time.Millisecond
	// growth lets a replica have this many times the requests that it was seen to work on at once.
	growth = 4
)

// backlog estimates how many requests wait inside a replica, by the order and the times of its answers.
// Those that a later one has overtaken do not wait: the replica works on them, or holds them on purpose.
// The zero backlog is that of a new replica.
type backlog struct {
	sent          atomic.Int64 // requests so far: the number of the last one
	lastResponded atomic.Int64 // the highest number that was answered
	interval      atomic.Int64 // nanoseconds from one answer to the next, by the newest
	fastest       atomic.Int64 // nanoseconds that the quickest answer took; 0: there was none
	concurrency   atomic.Int64 // the most requests that were not in the way of a later one
}

// Ticket is the place of a request in a backlog.
type Ticket struct {
	number int64
	ahead  int64 // requests that may be in its way, itself included
}

// enter counts a request that is sent.
func (b *backlog) enter() Ticket {
	n := b.sent.Add(1)
	return Ticket{n, max(1, n-b.lastResponded.Load())}
}

// responded counts the answer to the request with that turn, which took some time to begin. One that later
// requests have overtaken tells nothing of them.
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
	if quick == 0 || took < quick { // two at once may leave the slower one: it is about as quick
		quick = took
		b.fastest.Store(int64(took))
	}
	if t.ahead > b.concurrency.Load() && took <= quick+quick/2+queueingSlack {
		b.concurrency.Store(t.ahead)
	}
}

// full reports whether a replica with load holders should get no more for now: it has many more than it
// was seen to work on at once, and more than it answers within backlogTime.
func (b *backlog) full(load int64) bool {
	n := min(load, b.sent.Load()-b.lastResponded.Load())
	if n < max(MinSlots, growth*b.concurrency.Load()) {
		return false
	}
	pace := b.interval.Load()
	return pace == 0 || n >= int64(backlogTime)/pace
}
