package control

import (
	"context"
	"testing"
)

// No new work starts between the end of a term and the exit of its loops.
func TestEndingTermAcceptsNoNewWork(t *testing.T) {
	ten := newLeaderTerm()
	ctx, cancel := context.WithCancel(t.Context())
	end := ten.begin(ctx)
	if now, _ := ten.now(); now == nil {
		t.Fatal("it has not begun")
	}
	cancel()
	now, changed := ten.now()
	if now != nil {
		t.Error("it goes on")
	}
	end()
	select {
	case <-changed:
	default:
		t.Error("its end wakes nobody")
	}
}

func TestATermHasEndedBeforeTheContextsOfItsLoops(t *testing.T) {
	p, loop := &Plane{term: newLeaderTerm()}, t.Context()
	term, end := context.WithCancel(t.Context())
	defer p.BeginTerm(term)()
	if p.TermEnded(loop) {
		t.Error("the term has ended at its start")
	}
	end()
	if !p.TermEnded(loop) {
		t.Error("the term continues")
	}
}
