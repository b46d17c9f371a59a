package store

import (
	"context"
	"sync"

	"github.com/hashicorp/raft"

	"paas/store/command"
)

// judge checks the effects of a caller's command, and returns the command to commit. No other such command is checked until
// done is called, so two changes that are harmless alone cannot combine unchecked. The control plane's own commands do not
// wait, because they only carry out what has been checked.
func (s *Store) judge(ctx context.Context, r *raft.Raft, c command.Command) (_ command.Command, done func(), err error) {
	if !command.Judged(c) {
		return c, func() {}, nil
	}
	select {
	case s.judging <- struct{}{}:
	case <-ctx.Done():
		return nil, nil, s.unread(unknownOutcome(ctx.Err()))
	}
	done = sync.OnceFunc(func() { <-s.judging })
	if err := s.catchUp(ctx, r); err != nil {
		done()
		return nil, nil, s.unread(err)
	}
	judged, err := command.Judge(s.State(), c)
	if err != nil { // a server that has lost the lead must not refuse because of its outdated state
		if _, err = s.read(ctx); err == nil {
			judged, err = command.Judge(s.State(), c)
		}
	}
	if err != nil {
		done()
	}
	return judged, done, err
}
