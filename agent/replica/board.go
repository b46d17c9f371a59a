package replica

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

// maxInitialLogBytes limits the crash logs that are sent when a session begins, so that their size cannot prevent the
// session.
const maxInitialLogBytes = 4 << 20

// Board holds the latest observation of every allocation, and the changes that have not been sent to a server. It is
// safe for concurrent use.
type Board struct {
	keep func(mesh.Observed) // persists an observation
	drop func(cluster.AllocationID)

	changed chan struct{} // capacity 1; never closed

	mu     sync.Mutex
	newest map[cluster.AllocationID]mesh.Observed
	unsent []mesh.Observed // in order
	gone   []cluster.VolumeID
	// fetching holds the allocations whose image pull has progressed since TakeFetching.
	fetching map[cluster.AllocationID]bool
}

// NewBoard returns a Board with the known observations. keep and drop persist its changes.
func NewBoard(known []mesh.Observed, keep func(mesh.Observed), drop func(cluster.AllocationID)) *Board {
	b := &Board{keep: keep, drop: drop, changed: make(chan struct{}, 1), newest: map[cluster.AllocationID]mesh.Observed{},
		fetching: map[cluster.AllocationID]bool{}}
	for _, o := range known {
		b.newest[o.ID] = o
	}
	return b
}

// Changed receives a signal when there is something to take. It has capacity 1 and one reader.
func (b *Board) Changed() <-chan struct{} { return b.changed }

// Notify signals Changed.
func (b *Board) Notify() { wait.Notify(b.changed) }

// Put records an observation, unless it equals the previous one.
func (b *Board) Put(o mesh.Observed) {
	b.mu.Lock()
	old, ok := b.newest[o.ID]
	if ok && old.Observation == o.Observation {
		b.mu.Unlock()
		return
	}
	b.unsent = append(b.unsent, o)
	if len(o.Log) == 0 {
		o.Log = old.Log // kept for a new or restarted leader
	}
	b.newest[o.ID] = o
	b.mu.Unlock()
	wait.Notify(b.changed)
	b.keep(o) // last and unlocked, so that a slow disk delays no report; each allocation has one writer
}

// notePullProgress records that an allocation's image pull has progressed, for the next heartbeat.
func (b *Board) notePullProgress(id cluster.AllocationID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fetching[id] = true
}

// TakeFetching returns the allocations whose image pull has progressed since the previous call.
func (b *Board) TakeFetching() []cluster.AllocationID {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.fetching) == 0 {
		return nil
	}
	defer clear(b.fetching)
	return slices.Sorted(maps.Keys(b.fetching))
}

// noteDestroyed records that a volume has been destroyed.
func (b *Board) noteDestroyed(id cluster.VolumeID) {
	b.mu.Lock()
	b.gone = append(b.gone, id)
	b.mu.Unlock()
	wait.Notify(b.changed)
}

// TakeGone returns the volumes that were destroyed since the previous call.
func (b *Board) TakeGone() []cluster.VolumeID {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := b.gone
	b.gone = nil
	return out
}

// Get returns the latest observation of id.
func (b *Board) Get(id cluster.AllocationID) (mesh.Observed, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	o, ok := b.newest[id]
	return o, ok
}

// forget drops the observation of id.
func (b *Board) forget(id cluster.AllocationID) {
	b.mu.Lock()
	delete(b.newest, id)
	b.mu.Unlock()
	b.drop(id)
}

// TakeAll returns all observations for a new session, and marks them as sent. They include crash logs, which servers
// keep only in memory.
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
		if spent > maxInitialLogBytes {
			all[i].Log = nil
		}
	}
	return all
}

// Snapshot returns the latest observation of every allocation.
func (b *Board) Snapshot() map[cluster.AllocationID]cluster.Observation {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make(map[cluster.AllocationID]cluster.Observation, len(b.newest))
	for id, o := range b.newest {
		out[id] = o.Observation
	}
	return out
}

// Take returns the changes since the last Take or TakeAll, in order.
func (b *Board) Take() []mesh.Observed {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := b.unsent
	b.unsent = nil
	return out
}
