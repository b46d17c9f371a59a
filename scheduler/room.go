package scheduler

import (
	"cmp"
	"slices"
)

// Updates also work in a full cluster. If no node has room for a new replica in addition to the old ones, an old
// replica stops first, and the new replica takes its place.

// ceded reports whether n's predecessor was ordered to stop while its slot is still wanted. The capacity that it frees
// is reserved for n, ahead of other waiting replicas.
func (n *need) ceded() bool {
	return n.cover == nil && n.last != nil && !n.last.running() && !n.last.lost()
}

// inPlace returns the index of the host of n's predecessor, or -1 if that host cannot take n. The zone rule is skipped,
// because no zone ends up with more replicas than it had.
func (w *world) inPlace(n *need) int {
	if !n.ceded() || n.group.balking[n.last.a.Node] {
		return -1
	}
	if i := n.last.host; refused(&w.hosts[i], n.group.demand) == nil {
		return i
	}
	return -1
}

// awaitsPlace reports whether n will fit when its predecessor has ended.
func (p *pass) awaitsPlace(n *need) bool {
	return n.ceded() && n.last.a.Live() && p.fitsAfter(n.group, n.last)
}

// fitsAfter reports whether the host of r can take a replica of g once r has ended.
func (p *pass) fitsAfter(g *group, r *replica) bool {
	p.markVolatile()
	i, known := p.world.byID[r.a.Node]
	_, err := p.state.Release(r.a.App, r.a.Release)
	if !known || err != nil {
		return false
	}
	after := p.world.hosts[i]
	after.reserved = after.reserved.Sub(p.state.ClaimOf(r.a))
	return refused(&after, g.demand) == nil || p.world.mayReplace(g, r)
}

// makeRoom stops a replica whose place n, or another replica of its type, can take. It reports whether it did so, or
// whether other replicas must get ready or end first; until then n is waiting, not stuck.
func (p *pass) makeRoom(n *need) bool {
	g := n.group
	if n.cover == nil || g.removed {
		return false
	}
	r, later := p.nextToStop(n)
	if r == nil && g.ending() == 0 && n.cover.ailing() && n.cover.running() && g.upBeside(n.cover) >= g.least() &&
		(!n.cover.healthy() || g.placed == 0 && p.fitsAfter(g, n.cover)) {
		r = n.cover // it restarts on the same host
	}
	if r == nil {
		return later
	}
	if !p.awaitsVacancy(n) {
		p.drain(r)
	}
	return true
}

// stopSuperseded stops an old replica whose slot is not wanted or has another ready one, if old replicas hold the only room
// for an empty slot of g. retireSurplus keeps it until that slot serves, so a scale-up during an update would wait forever.
// Even in another zone it is in the way, because it uses up the surge.
func (p *pass) stopSuperseded(g *group) {
	if g.placed > 0 || g.ending() > 0 || slices.ContainsFunc(g.replicas, func(r *replica) bool { return r.sound() && !r.ready }) {
		return
	}
	var next *replica
	blocked := false
	for _, r := range g.replicas {
		if !r.present() || r.fresh || !p.fitsAfter(g, r) {
			continue
		}
		blocks := !p.world.overfills(g, r.host)
		blocked = blocked || blocks
		if g.replaceable(r) && (next == nil || blocks) {
			next = r
		}
	}
	if blocked && next != nil {
		p.drain(next)
	}
}

// ending counts the replicas that were ordered to stop and still hold their capacity.
func (g *group) ending() int {
	count := 0
	for _, r := range g.replicas {
		if !r.running() && !r.lost() && r.a.Live() {
			count++
		}
	}
	return count
}

// nextToStop returns the old replica of n's type that an update stops next, or nil. With nil, later reports that a
// replica can be stopped once a starting replica is ready or a stopping replica has ended. Half of the wanted replicas
// keep running, unless so few run that the update could never finish.
func (p *pass) nextToStop(n *need) (next *replica, later bool) {
	g := n.group
	ending, coming := g.ending(), g.placed > 0
	var old []*replica
	for _, r := range g.replicas {
		coming = coming || r.sound() && !r.ready || p.freesRoom(g, r)
		if r.present() && !r.fresh && g.slot(r) != nil && p.fitsAfter(g, r) {
			old = append(old, r)
		}
	}
	if len(old) == 0 || coming || ending >= g.surge {
		return nil, len(old) > 0
	}
	r := slices.MinFunc(old, func(a, b *replica) int {
		return cmp.Or(compareBool(a.ready, b.ready), compareBool(a.up(), b.up()),
			compareBool(b.a.Slot == n.slot, a.a.Slot == n.slot), cmp.Compare(a.a.Slot, b.a.Slot))
	})
	if ending > 0 && !g.canSpare(r) {
		return nil, true
	}
	return r, false
}

// freesRoom reports whether r is a stopping duplicate whose place another replica of g can take, so that no old one has to
// stop for that.
func (p *pass) freesRoom(g *group, r *replica) bool {
	s := g.slot(r)
	return r.fresh && !r.running() && !r.lost() && r.a.Live() && s != nil && s.keeper != nil && s.keeper != r && p.fitsAfter(g, r)
}

// canSpare reports whether enough other replicas run without r, and are ready if r is.
func (g *group) canSpare(r *replica) bool {
	ready := 0
	for _, o := range g.replicas {
		if o != r && o.ready && o.running() {
			ready++
		}
	}
	return g.spares(r) && (!r.ready || ready >= g.least())
}
