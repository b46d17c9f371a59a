package fleet

import (
	"context"
	"sync"

	"paas/api/mesh"
	"paas/cluster"
)

const (
	// evidenceKept bounds how many replicas' last words are remembered.
	evidenceKept = 512
	// evidenceLines and evidenceBytes bound one replica's.
	evidenceLines = 100
	CrashLogBytes = 32 << 10
	// CrashLogLines is the number of log lines that a failed deployment shows.
	CrashLogLines = 20
	// evidencePatience is how long a new leader waits for the agent that has them:
	// agents and pushers find it at the same time.
	evidencePatience = mesh.NodeLease
)

// CrashLogs holds the last log lines of failed replicas. Logs may contain secrets, so they stay in memory and never go
// through Raft. Agents send them again to a new leader.
type CrashLogs struct {
	mu    sync.Mutex
	lines map[cluster.AllocationID][]string // guarded by mu
	order []cluster.AllocationID            // oldest first; guarded by mu
	heard map[cluster.NodeID]bool           // has told what it knows; guarded by mu
	more  chan struct{}                     // closed when heard grows; guarded by mu
}

func newCrashLogs() *CrashLogs {
	return &CrashLogs{lines: map[cluster.AllocationID][]string{}, heard: map[cluster.NodeID]bool{}, more: make(chan struct{})}
}

// keep remembers what came with a node's observations.
func (e *CrashLogs) keep(node cluster.NodeID, observed []mesh.Observed) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, o := range observed {
		if len(o.Log) == 0 {
			continue
		}
		if _, known := e.lines[o.ID]; !known {
			e.order = append(e.order, o.ID)
		}
		e.lines[o.ID] = Tail(o.Log, evidenceLines, CrashLogBytes)
	}
	for len(e.order) > evidenceKept {
		delete(e.lines, e.order[0])
		e.order = e.order[1:]
	}
	if !e.heard[node] {
		e.heard[node] = true
		close(e.more)
		e.more = make(chan struct{})
	}
}

// forget drops the state of an earlier leader term.
func (e *CrashLogs) forget() {
	e.mu.Lock()
	defer e.mu.Unlock()
	clear(e.heard)
}

// Of returns the last lines of a replica, oldest first. It waits briefly if the replica's node has not reported yet.
func (e *CrashLogs) Of(ctx context.Context, node cluster.NodeID, id cluster.AllocationID) []string {
	ctx, cancel := context.WithTimeout(ctx, evidencePatience)
	defer cancel()
	for {
		e.mu.Lock()
		lines, more, last := Tail(e.lines[id], CrashLogLines, CrashLogBytes), e.more, id == "" || e.heard[node]
		e.mu.Unlock()
		if len(lines) > 0 || last {
			return lines
		}
		select {
		case <-more:
		case <-ctx.Done():
			return nil
		}
	}
}

// Tail returns a copy of the end of lines, within both bounds.
func Tail(lines []string, maxLines, maxBytes int) []string {
	from, size := len(lines), 0
	for from > 0 && len(lines)-from < maxLines && size+len(lines[from-1]) <= maxBytes {
		from--
		size += len(lines[from])
	}
	return append([]string(nil), lines[from:]...)
}
