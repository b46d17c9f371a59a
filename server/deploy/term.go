package deploy

import (
	"context"
	"maps"

	"paas/internal/wait"
	"paas/server/control"
	"paas/store"
	"paas/store/command"
)

func (s *Session) termEnded() bool {
	select {
	case <-s.term:
		return true
	default:
		return false
	}
}

// notLeading returns the error of a session without a term. A request that has changed nothing goes to the next leader.
func notLeading(ctx context.Context) error {
	store.RecordRefusal(ctx)
	return control.ErrNotLeading
}

// propose commits a command unless the session's term has ended. A request outlives its term, and Raft accepts its
// commands when this server leads again, although other leaders have had the app's turn meanwhile.
func (s *Session) propose(ctx context.Context, c command.Command) (command.Outcome, error) {
	defer s.d.beginProposal()() // before the check, so that TakeOver waits for each proposal that passes it
	if s.termEnded() {
		return command.Outcome{}, notLeading(ctx)
	}
	return s.d.Store.Propose(ctx, c)
}

func (d *Deployer) beginProposal() (end func()) {
	done := make(chan struct{})
	d.mu.Lock()
	defer d.mu.Unlock()
	d.proposals[done] = true
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.proposals, done)
		close(done)
	}
}

// awaitProposals waits for the proposals that sessions have begun.
func (d *Deployer) awaitProposals(ctx context.Context) error {
	d.mu.Lock()
	begun := maps.Clone(d.proposals)
	d.mu.Unlock()
	for done := range begun {
		if !wait.For(ctx, done) {
			return context.Cause(ctx)
		}
	}
	return nil
}
