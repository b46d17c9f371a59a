package fleet

import (
	"slices"
	"sync"
	"time"

	"paas/cluster"
)

// keptLives is how many earlier processes of a node are remembered.
const keptLives = 8

// vacantAfter is the silence of a node after which a replaced process may return. Its successor has stopped then, or was
// its predecessor: the hello of a process that has died can arrive after that of the next one.
const vacantAfter = time.Minute

// lives tells the processes of one node apart. A process that is started anew takes
// the place of the one before, which never comes back: if it does, both run, on two
// hosts with copies of one data directory. It is the leader's memory.
type lives struct {
	mu   sync.Mutex
	now  map[cluster.NodeID]string   // guarded by mu
	over map[cluster.NodeID][]string // those before, oldest first; guarded by mu
}

func newLives() *lives {
	return &lives{now: map[cluster.NodeID]string{}, over: map[cluster.NodeID][]string{}}
}

// enter notes that a process speaks for a node; KindConflict if another one took its
// place, unless the node has been silent for vacantAfter. A process without a name is one of an earlier version.
func (l *lives) enter(node cluster.NodeID, process string, silent time.Duration) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if process == "" {
		return nil
	}
	if silent >= vacantAfter {
		l.over[node] = slices.DeleteFunc(l.over[node], func(p string) bool { return p == process })
	}
	if slices.Contains(l.over[node], process) {
		return cluster.Conflict("two_processes", "this process cannot run as node %s", node).
			Because("a newer process is running as that node, from a copy of the same data directory").
			WithFix("stop one of them; a new node needs an empty data directory and a join token", "paas join create")
	}
	if before := l.now[node]; before != "" && before != process {
		l.over[node] = append(l.over[node], before)
		if n := len(l.over[node]); n > keptLives {
			l.over[node] = l.over[node][n-keptLives:]
		}
	}
	l.now[node] = process
	return nil
}
