package scheduler

import (
	"slices"

	"paas/cluster"
)

// mayReplace reports whether a replica of g can have the place of r, however full its host is. A host is overbooked if it
// has shrunk, or if its replicas use more than they reserve. That must not prevent an update that needs no more room,
// or the return from one that has failed.
func (w *world) mayReplace(g *group, r *replica) bool {
	if r.lost() || !w.state.Supports(cluster.LevelSizes) {
		return false
	}
	spare, others := w.state.ClaimOf(r.a).Sub(g.demand.stated().Reservation), g.demand
	others.Reservation = cluster.Reservation{}
	returns := r.failed && w.state.ActiveDeployment(r.a.App) == nil
	return (spare.MemoryBytes >= 0 && spare.CPUMilli >= 0 || returns) && refused(&host{node: r.node}, others) == nil
}

// overbook places n on the host of its ended predecessor, if mayReplace allows that, and reports whether it did.
func (p *pass) overbook(n *need) bool {
	if n.cover != nil || n.last == nil || n.last.a.Live() || !p.world.mayReplace(n.group, n.last) {
		return false
	}
	stated := host{node: n.last.node, reserved: p.state.ReservedOn(n.last.a.Node)}
	exceeds := refused(&stated, n.group.demand.stated()) != nil || p.world.planned[n.last.a.Node]
	if !n.ceded() && (exceeds || p.world.overfills(n.group, n.last.host)) || exceeds && p.gaveAway(n.last) {
		return false
	}
	p.place(n, n.last.host)
	p.plan.Place[len(p.plan.Place)-1].Overbooks = exceeds
	return true
}

// gaveAway reports whether the room of an ended replica may have gone to another. That of one which has run until it was
// stopped can have done so only in this pass, because the first pass that sees its end places its successor.
func (p *pass) gaveAway(r *replica) bool {
	if slices.Contains(p.newcomers, r.host) {
		return true
	}
	if o := &r.a.Observed; o.State == cluster.AllocationStopped && o.Result == "" && !o.StartedAt.IsZero() && !p.remembered(r) {
		return false
	}
	for _, other := range p.state.AllocationsOn(r.a.Node) {
		if other.Live() && other.DesiredIndex > r.a.ObservedIndex {
			return true
		}
	}
	return false
}

// reclaim places the first replica of a type that is down on memory that others use without having reserved it, and
// reports whether it did. Their growth must not keep a stopped database or a sleeping app from starting again.
func (p *pass) reclaim(n *need) bool {
	g := n.group
	if g.placed > 0 || p.state.LookupApp(n.app).Current == 0 ||
		slices.ContainsFunc(g.replicas, func(r *replica) bool { return r.a.Live() && !r.lost() }) {
		return false
	}
	h := p.world.reclaimable(g.demand)
	if h != nil {
		p.place(n, p.world.byID[h.node.ID])
	}
	return h != nil
}

// reclaimable returns a host on which d would fit if all replicas kept to their reservations, or nil.
func (w *world) reclaimable(d demand) *host {
	if d.unreserved > 0 { // it would only take from others what it has not reserved either
		return nil
	}
	return w.freest(func(h *host) bool {
		if h.unreserved == 0 {
			return false
		}
		stated := *h
		stated.reserved.MemoryBytes -= h.unreserved
		return refused(&stated, d) == nil
	})
}
