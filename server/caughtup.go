package server

import (
	"context"
	"time"

	"paas/internal/wait"
)

const (
	// caughtUpAsk bounds one question to the leader; caughtUpLook is how often a server
	// looks whether it has what the leader had.
	caughtUpAsk  = 2 * time.Second
	caughtUpLook = 20 * time.Millisecond
)

// catchUp closes caughtUp when this server has applied what was committed when it
// started. A follower learns with its first entries how much of them is committed, not
// how much there is in all: it asks the leader. It ends with ctx.
func (s *Server) catchUp(ctx context.Context) error {
	if !wait.For(ctx, s.Store.CaughtUp()) {
		return nil
	}
	for !s.hasAll(ctx) {
		if wait.Sleep(ctx, caughtUpLook) != nil {
			return nil
		}
	}
	close(s.allApplied)
	<-ctx.Done()
	return nil
}

// hasAll reports whether this server leads, or has what the leader has applied now.
func (s *Server) hasAll(ctx context.Context) bool {
	at, err := s.AwaitLeader(ctx, caughtUpAsk)
	if err != nil {
		return false
	}
	if at.Term != nil {
		return true
	}
	asking, cancel := context.WithTimeout(ctx, caughtUpAsk)
	defer cancel()
	want, err := s.peers.PositionOf(asking, at.Other)
	if err != nil {
		return false // it is asked again, or another one
	}
	for s.Store.Applied() < want {
		if wait.Sleep(ctx, caughtUpLook) != nil {
			return false
		}
	}
	return true
}
