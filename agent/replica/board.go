package replica

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"paas/api/mesh"
	"paas/cluster"
	"paas/wait"
)

// evidenceSent bounds the last words at the beginning of a session, in bytes: without
// them the session is worth more than none.
const evidenceSent = 4 << 20

// Board holds the newest observation of every allocation, and which of them the
// server has not been sent. It is safe for concurrent use.
type Board struct {
	keep func(mesh.Observed) // makes it durable
	drop func(cluster.AllocationID)

	changed chan struct{} // capacity 1; sent by put, never closed

	mu     sync.Mutex
	newest map[cluster.AllocationID]mesh.Observed
	unsent []mesh.Observed // in order
	gone   []cluster.VolumeID
	// fetching are those of whose image more arrived since takeFetching.
	fetching map[cluster.AllocationID]bool
}

// NewBoard returns a Board with the known observations. keep and drop persist its changes.
func NewBoard(known []mesh.Observed, keep func(mesh.Observed), drop func(cluster.AllocationID)) *Board {
	b := &Board{keep: keep, drop: drop, changed: make(chan struct{}, 1), newest: map[cluster.AllocationID]mesh.Observed{}, fetching: map[cluster.AllocationID]bool{}}
	for _, o := range known {
		b.newest[o.ID] = o
	}
	return b
}

// Changed receives a signal when there is something to take. It has capacity 1 and one reader.
func (b *Board) Changed() <-chan struct{} { return b.changed }

// Notify signals Changed.
func (b *Board) Notify() { wait.Notify(b.changed) }

// Put records news. What changes nothing is not news.
func (b *Board) Put(o mesh.Observed) {
	b.mu.Lock()
	old, ok := b.newest[o.ID]
	if ok && old.Observation == o.Observation {
		b.mu.Unlock()
		return
	}
	b.unsent = append(b.unsent, o)
	if len(o.Log) == 0 {
		o.Log = old.Log // the next leader must hear it, too, and it may have restarted since
	}
	b.newest[o.ID] = o
	b.mu.Unlock()
	wait.Notify(b.changed)
	b.keep(o) // last and unlocked: a slow disk delays no news, and an allocation has one writer
}

// fetches notes that more of an allocation's image arrived: the next heartbeat says so.
func (b *Board) fetches(id cluster.AllocationID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fetching[id] = true
}

// TakeFetching returns those that were noted since it was called last.
func (b *Board) TakeFetching() []cluster.AllocationID {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.fetching) == 0 {
		return nil
	}
	defer clear(b.fetching)
	return slices.Sorted(maps.Keys(b.fetching))
}

// lose records that nothing is left of a destroyed volume.
func (b *Board) lose(id cluster.VolumeID) {
	b.mu.Lock()
	b.gone = append(b.gone, id)
	b.mu.Unlock()
	wait.Notify(b.changed)
}

// TakeGone is what was lost since the last time.
func (b *Board) TakeGone() []cluster.VolumeID {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := b.gone
	b.gone = nil
	return out
}

// Get is the newest observation of id.
func (b *Board) Get(id cluster.AllocationID) (mesh.Observed, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	o, ok := b.newest[id]
	return o, ok
}

// forget drops what is known of id.
func (b *Board) forget(id cluster.AllocationID) {
	b.mu.Lock()
	delete(b.newest, id)
	b.mu.Unlock()
	b.drop(id)
}

// TakeAll returns everything, for the beginning of a session, and counts it as sent. The last
// words of what ended are in it: servers keep them in memory only.
func (b *Board) TakeAll() []mesh.Observed {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.unsent = nil
	all := slices.SortedFunc(maps.Values(b.newest), func(x, y mesh.Observed) int { return strings.Compare(string(x.ID), string(y.ID)) })
	spent := 0
	for i := range all {
		for _, line := range all[i].Log {
			spent += len(line)
		}
		if spent > evidenceSent {
			all[i].Log = nil
		}
	}
	return all
}

// Snapshot is the newest observation of every allocation.
func (b *Board) Snapshot() map[cluster.AllocationID]cluster.Observation {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make(map[cluster.AllocationID]cluster.Observation, len(b.newest))
	for id, o := range b.newest {
		out[id] = o.Observation
	}
	return out
}

// Take returns what changed since the last take or takeAll, in order.
func (b *Board) Take() []mesh.Observed {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := b.unsent
	b.unsent = nil
	return out
}
