package store

import (
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"paas/cluster"
	"paas/store/codec"
	"paas/store/command"
)

// fsm turns committed log entries into states. It has no side effects but the
// publication of the newest state. Raft calls everything but Persist from one
// goroutine.
type fsm struct {
	view    *view
	results results
	applied func(index uint64, entry []byte, before, after *cluster.State) // may be nil
}

// result is what Raft hands back to the proposer of a command.
type result struct {
	outcome command.Outcome
	err     error
}

func (f *fsm) Apply(log *raft.Log) any { return f.ApplyBatch([]*raft.Log{log})[0] }

// ApplyBatch implements raft.BatchingFSM: one publication for many commands.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	s := f.view.state()
	results := make([]any, len(logs))
	for i, log := range logs {
		if log.Type != raft.LogCommand {
			continue
		}
		if isLate(log) {
			results[i] = result{err: lateError()}
			continue
		}
		next, r := applyEntry(s, log.Index, log.Data)
		if f.applied != nil {
			f.applied(log.Index, log.Data, s, next)
		}
		s, results[i] = next, r
	}
	f.view.publish(s)
	f.results.keep(logs, results)
	return results
}

// applyEntry applies one log entry to s. An entry that cannot be decoded is the
// one place to panic: it is committed, the other servers may know it, and going
// on without it would make this server differ from them for ever.
func applyEntry(s *cluster.State, index uint64, data []byte) (*cluster.State, result) {
	c, err := command.Decode(data)
	if err != nil {
		panic(fmt.Sprintf("store: log entry %d was written by a newer or damaged server; run the version that wrote it: %v", index, err))
	}
	next, out, err := command.Apply(s, index, c)
	return next, result{outcome: out, err: err}
}

// Snapshot implements raft.FSM: a state is immutable, so its pointer will do.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) { return fsmSnapshot{f.view.state()}, nil }

// Restore implements raft.FSM.
func (f *fsm) Restore(r io.ReadCloser) error {
	start := time.Now()
	s, err := codec.ReadSnapshot(r)
	if err != nil {
		return err
	}
	f.view.publish(s)
	f.view.logger.Debug("snapshot restored", "index", s.Index(), "took", time.Since(start))
	return nil
}

// fsmSnapshot is a state on its way to disk.
type fsmSnapshot struct{ state *cluster.State }

// Persist implements raft.FSMSnapshot.
func (f fsmSnapshot) Persist(sink raft.SnapshotSink) error {
	if err := codec.WriteSnapshot(sink, f.state); err != nil {
		_ = sink.Cancel() // the write's error is the one to tell
		return err
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (f fsmSnapshot) Release() {}
