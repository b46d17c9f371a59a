package logs

import (
	"context"
	"slices"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/cluster"
)

const (
	// archiveLines is how much is kept of what a container printed before it went.
	archiveLines = 200
	// archiveBytes bounds that per allocation.
	archiveBytes = 64 << 10
)

// Archive remembers the last lines of containers that are gone, so that a crash
// can still be read when the replica runs again in a fresh container. It is
// memory only, and safe for concurrent use.
type Archive struct {
	mu    sync.Mutex
	lines map[cluster.AllocationID][]engine.Entry
	last  map[cluster.AllocationID]string // container added last: once is enough
}

// NewArchive returns an empty Archive.
func NewArchive() *Archive {
	return &Archive{lines: map[cluster.AllocationID][]engine.Entry{}, last: map[cluster.AllocationID]string{}}
}

// add keeps what a container printed.
func (a *Archive) add(id cluster.AllocationID, container string, lines []engine.Entry) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.last[id] == container {
		return
	}
	all := append(a.lines[id], lines...)
	size, from := 0, len(all)
	for from > 0 && len(all)-from < archiveLines && size < archiveBytes {
		from--
		size += len(all[from].Text)
	}
	a.lines[id], a.last[id] = slices.Clone(all[from:]), container
}

// Get is what is kept of an allocation, oldest first.
func (a *Archive) Get(id cluster.AllocationID) []engine.Entry {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.lines[id])
}

// Holds reports whether a container's lines are kept already.
func (a *Archive) Holds(id cluster.AllocationID, container string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[id] == container
}

// Forget drops what is kept of an allocation.
func (a *Archive) Forget(id cluster.AllocationID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.lines, id)
	delete(a.last, id)
}

// tailTimeout bounds reading the end of a log: evidence must not delay the news.
const tailTimeout = 2 * time.Second

// ReadTail is the last n lines that a container printed; none when the engine
// cannot say.
func ReadTail(ctx context.Context, logs engine.LogSource, id string, n int) []engine.Entry {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), tailTimeout)
	defer cancel()
	var out []engine.Entry
	_ = logs.Logs(ctx, id, engine.LogQuery{Tail: n}, func(e engine.Entry) error { // what was read until an error is still evidence
		out = append(out, e)
		return nil
	})
	return out
}

// Save archives the last lines of a container that is about to be removed.
func (a *Archive) Save(ctx context.Context, source engine.LogSource, id cluster.AllocationID, container string) {
	a.add(id, container, ReadTail(ctx, source, container, archiveLines))
}
