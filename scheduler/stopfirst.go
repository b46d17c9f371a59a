package scheduler

import (
	"cmp"
	"slices"
)

// A process type that stops first never has two replicas in one slot, for bots and clocks that must run once. Slots are
// replaced one at a time. Replicas on nodes that are down are not waited for, because they may never report.

// occupied reports whether a replica of a slot may still have a container.
func (g *group) occupied(slot int) bool {
	return slices.ContainsFunc(g.replicas, func(r *replica) bool {
		return r.a.Slot == slot && r.a.Live() && !r.lost() && !r.stuck
	})
}

// stopFirst ends the next replica that has to be replaced, if its successor has room. Replicas that do not run, or
// whose release has failed, end without waiting for their turn.
func (p *pass) stopFirst(g *group) {
	busy := false
	var due []*replica
	for _, s := range g.slots {
		switch r := s.cover; {
		case s.finished != nil:
		case s.keeper != nil:
			busy = busy || !s.keeper.ready
		case r == nil || !r.running():
			busy = true
		case !p.fitsAfter(g, r) && len(p.world.explain(g)) > 0:
		case r.failed || !r.up():
			p.drain(r)
			busy = true
		default:
			due = append(due, r)
		}
	}
	if len(due) == 0 {
		return
	}
	if busy {
		p.awaitReady(g)
		return
	}
	p.drain(slices.MinFunc(due, func(a, b *replica) int {
		return cmp.Or(compareBool(a.ready, b.ready), cmp.Compare(a.a.Slot, b.a.Slot))
	}))
}
