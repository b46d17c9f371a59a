package store

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"paas/store/command"
)

const (
	// settleTime limits how long a proposal waits for the next leader after leadership was lost. An election takes less
	// than a second, or a few seconds on slow hosts.
	settleTime = 8 * time.Second
	// settlePause is the interval at which the commit index is polled.
	settlePause = 10 * time.Millisecond
	// keptResults is more than the entries that a new leader applies between two polls.
	keptResults = 1024
)

// trackTerms tracks the newest term in which this server led. Raft calls an observer's filter before it appends the
// first entry of a term.
func (s *Store) trackTerms(r *raft.Raft) {
	r.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if state, ok := o.Data.(raft.RaftState); ok && state == raft.Leader {
			s.led.Store(r.CurrentTerm())
		}
		return false
	}))
	s.led.CompareAndSwap(0, r.CurrentTerm()) // it may have led before it was observed
}

// settle determines the fate of a command that this server had appended at index when it lost leadership. The next
// leader either commits the entry, so that its outcome is known, or replaces it. In that case nothing was changed, the
// error is not_leader, and the command can be proposed again.
func (s *Store) settle(ctx context.Context, r *raft.Raft, index uint64, data []byte) (command.Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	term := s.led.Load() // the entry's own, or a later one
	for {
		if committed := min(r.CommitIndex(), index); committed > 0 {
			var entry raft.Log
			if err := s.stores.disk.GetLog(committed, &entry); err != nil {
				return command.Outcome{}, unknownOutcome(err) // a snapshot replaced the entry
			}
			mine := committed == index && entry.Type == raft.LogCommand && bytes.Equal(entry.Data, data)
			if committed == index && !mine || entry.Term > term { // terms never decrease along a log
				return command.Outcome{}, s.notLeading(raft.ErrLeadershipLost)
			}
			if res, ok := s.fsm.results.of(index); mine && ok {
				return res.outcome, res.err
			}
		}
		select {
		case <-time.After(settlePause):
		case <-s.gone:
			return command.Outcome{}, unknownOutcome(raft.ErrRaftShutdown)
		case <-ctx.Done():
			return command.Outcome{}, unknownOutcome(ctx.Err())
		}
	}
}

// results holds the results of the newest commands, for proposers whose Raft future has failed. The zero value is
// empty. It is safe for concurrent use.
type results struct {
	mu   sync.Mutex
	ring [keptResults]indexed // guarded by mu
}

type indexed struct {
	index uint64
	result
}

func (r *results) keep(logs []*raft.Log, all []any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, log := range logs {
		if res, ok := all[i].(result); ok {
			r.ring[log.Index%keptResults] = indexed{log.Index, res}
		}
	}
}

// of returns the result of the command at index. It returns false if that was not applied yet, or too long ago.
func (r *results) of(index uint64) (result, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	x := r.ring[index%keptResults]
	return x.result, x.index == index
}
