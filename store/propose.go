package store

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"paas/cluster"
	"paas/store/command"
)

// Propose commits c and waits until it is applied here. Errors of command.Judge and of apply are
// *cluster.Error of their own kind and have changed nothing. KindUnavailable with
// code "not_leader", "log_write" or "shutting_down" means that nothing was
// changed either, so the next leader can be asked; with code "outcome_unknown" c may or
// may not be committed. When the lead changes while c is on its way, Propose waits for
// the next leader to say which, see settle.
func (s *Store) Propose(ctx context.Context, c command.Command) (command.Outcome, error) {
	out, err := s.propose(ctx, c)
	if recordResult(ctx, err, true); err == nil {
		useTicket(ctx)
	}
	return out, err
}

func (s *Store) propose(ctx context.Context, c command.Command) (command.Outcome, error) {
	if s.cfg.Proposing != nil {
		if err := s.cfg.Proposing(s, c); err != nil {
			return command.Outcome{}, err
		}
	}
	if err := command.Authorize(s.State(), c); err != nil {
		return command.Outcome{}, err
	}
	if err := command.CheckLevel(s.State(), c); err != nil {
		return command.Outcome{}, err
	}
	r := s.raft.Load()
	if r == nil {
		return command.Outcome{}, s.unavailable(raft.ErrNotLeader)
	}
	c, done, err := s.judge(ctx, r, c)
	if err != nil {
		return command.Outcome{}, err
	}
	defer done()
	data, err := command.EncodeChecked(command.Downgrade(s.State(), c))
	if err != nil {
		return command.Outcome{}, err
	}
	var applied raft.ApplyFuture
	queued := make(chan struct{})
	err = s.await(ctx, func() error {
		applied = r.ApplyLog(raft.Log{Data: data, Extensions: stampOf(ctx)}, 0)
		close(queued)
		return applied.Error()
	})
	if err != nil && ctx.Err() != nil {
		s.awaitQueued(queued)
	}
	if err != nil && ctx.Err() != nil && command.Judged(c) {
		s.readTerm.Store(0) // c may still commit, so the next check waits for a barrier
	}
	if errors.Is(err, raft.ErrLeadershipLost) {
		done()
		return s.settle(ctx, r, applied.Index(), data)
	}
	if err != nil {
		return command.Outcome{}, err
	}
	res, ok := applied.Response().(result)
	if !ok {
		return command.Outcome{}, s.unavailable(raft.ErrRaftShutdown)
	}
	return res.outcome, res.err
}

// awaitQueued waits until Raft has a command whose proposer has given up, so that it commits before the commands that
// clean up after it. The limit is for a leader whose disk stalls.
func (s *Store) awaitQueued(queued <-chan struct{}) {
	select {
	case <-queued:
	case <-s.gone:
	case <-time.After(time.Second):
	}
}

// await runs op, which waits for Raft, and gives up when ctx ends or Raft has
// stopped: some of Raft's futures are never answered after a shutdown. op may
// then still run; nothing that it writes may be read.
func (s *Store) await(ctx context.Context, op func() error) error {
	s.mu.Lock()
	if s.closing {
		s.mu.Unlock()
		return s.unavailable(raft.ErrRaftShutdown)
	}
	s.inFlight.Add(1)
	s.pending.Begin() // it drains only after closing is set
	s.mu.Unlock()
	defer s.inFlight.Done()
	done := make(chan error, 1)
	go func() {
		defer s.pending.End()
		done <- op()
	}()
	select {
	case err := <-done:
		if err != nil {
			return s.unavailable(err)
		}
		return nil
	case <-s.gone:
		return unknownOutcome(raft.ErrRaftShutdown)
	case <-ctx.Done():
		return unknownOutcome(ctx.Err())
	}
}

// unavailable says in people's words why Raft did not take a command.
func (s *Store) unavailable(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return s.notLeading(err)
	case errors.Is(err, raft.ErrRaftShutdown):
		return cluster.Errorf(cluster.KindUnavailable, "shutting_down", "this server is shutting down").Wrap(err)
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrAbortedByRestore):
		return unknownOutcome(err)
	}
	if reason := s.stores.disk.err(); reason != nil {
		return logWrite(reason) // without what Raft's layers say around it
	}
	return logWrite(err)
}

// notLeading says which server leads instead, or why none does.
func (s *Store) notLeading(err error) error {
	if reason := s.stores.disk.err(); reason != nil {
		return logWrite(reason)
	}
	e := cluster.Errorf(cluster.KindUnavailable, codeNotLeader, "this server is not the leader").Wrap(err)
	if id, ok := s.Leader(); ok && id != s.cfg.Node {
		return e.Because("the leader is %s", id)
	}
	return e.Because("the cluster has no leader right now").WithHint("try again in a moment")
}

func logWrite(err error) error {
	fix := cluster.Fix{Text: "free some space on the server's data disk; the server then recovers automatically"}
	if errors.Is(err, errLogGone) {
		fix = cluster.NewFix("put the file back, or restore a backup", "paas help missing-state")
	}
	return cluster.Errorf(cluster.KindUnavailable, "log_write", "the change could not be written to disk").
		Because("%v", err).WithFixes(fix).Wrap(err)
}

// codeNotLeader and codeNotRead are the codes of errors of a server that did not lead when
// it was asked, and changed nothing.
const codeNotLeader, codeNotRead = "not_leader", "not_read"

// codeOutcomeUnknown is the code of an error of a change that may have been made.
const codeOutcomeUnknown = "outcome_unknown"

func unknownOutcome(err error) error {
	return cluster.Errorf(cluster.KindUnavailable, codeOutcomeUnknown, "the change was not confirmed").
		Because("it may or may not have been applied").WithHint("check the current state before you try again").Wrap(err)
}
