package scheduler

import (
	"cmp"
	"slices"
	"time"

	"paas/cluster"
)

// need is one replica that should be started.
type need struct {
	app     cluster.AppName
	release cluster.ReleaseVersion
	group   *group
	slot    int
	attempt int
	last    *replica  // the attempt before; nil if none
	cover   *replica  // serves the slot in the meantime; may be nil
	since   time.Time // when the slot lost its replica
}

// placeNeeds finds a node for each need. Slots whose replica was stopped to make room come first, then other empty
// slots, oldest first, and then replacements of running replicas.
func (p *pass) placeNeeds() {
	slices.SortStableFunc(p.needs, func(a, b need) int {
		return cmp.Or(compareBool(b.ceded(), a.ceded()), compareBool(a.cover != nil, b.cover != nil), a.since.Compare(b.since))
	})
	stuck, summaries := map[*group][]string{}, map[*group][]string{}
	for i := range p.needs {
		n := &p.needs[i]
		p.followPins(n.group)
		reasons, full := stuck[n.group]
		host := p.world.inPlace(n)
		if !full && (host < 0 || p.world.overfills(n.group, host)) {
			if best := p.world.choose(n.group); best >= 0 {
				host = best
			} else {
				reasons = p.world.explain(n.group)
				stuck[n.group], summaries[n.group] = reasons, p.world.summarize(n.group, reasons)
			}
		}
		if host >= 0 {
			p.place(n, host)
			continue
		}
		if p.overbook(n) || !full && p.reclaim(n) || p.awaitsPlace(n) || p.makeRoom(n) {
			continue
		}
		if n.cover == nil && !full {
			p.stopSuperseded(n.group)
		}
		p.plan.Unplaced = append(p.plan.Unplaced, cluster.Unplaced{
			App: n.app, Type: n.group.typ, Slot: n.slot, Reasons: reasons, Summary: summaries[n.group],
		})
	}
}

// place puts n on a host and reserves its share.
func (p *pass) place(n *need, host int) {
	n.group.placed++
	if n.last == nil || n.last.a.Live() || n.last.a.Node != p.world.hosts[host].node.ID || p.gaveAway(n.last) {
		p.newcomers = append(p.newcomers, host)
	}
	p.world.take(n.group, host)
	p.pinVolumes(n.group, p.world.hosts[host].node.ID)
	p.plan.Place = append(p.plan.Place, cluster.Placement{
		App: n.app, Type: n.group.typ, Slot: n.slot, Attempt: n.attempt, Release: n.release,
		Generation: n.group.generation, Node: p.world.hosts[host].node.ID, ExpectedBytes: n.group.demand.expectedBytes(),
	})
}

// take reserves the resources for one replica of g on a host.
func (w *world) take(g *group, host int) {
	w.reserve(host, g.demand)
	w.spreadFor(g).add(w, host)
}

// spreadFor is where g's replicas are, those that this plan places included.
func (w *world) spreadFor(g *group) *spread {
	if g.spread == nil {
		g.spread = w.spreadOf(g)
	}
	return g.spread
}

// overfills reports whether the zone rule keeps one more replica of g off a host.
func (w *world) overfills(g *group, host int) bool {
	s := w.spreadFor(g)
	return s.refuses(w.hosts[host].node.Zone, s.least())
}

// choose returns the index of the best host for one more replica of g, or -1: filters, then the zone rule, then host
// spread, then the fullest host that still has room. A host that is busy or in g.balking is the last resort.
func (w *world) choose(g *group) int {
	best, least := -1, w.spreadFor(g).least()
	for _, z := range w.zones {
		if !g.spread.refuses(z.name, least) {
			best = w.bestHost(z, g, best, func(int) bool { return true })
		}
	}
	return best
}

// better reports whether host a suits g better than host b. The node ID breaks ties.
func (w *world) better(g *group, a, b int) bool {
	x, y := &w.hosts[a], &w.hosts[b]
	memory := cmp.Compare(x.freeMemory(), y.freeMemory())
	if g.hostsGuests { // they have to fit next to it
		memory = -memory
	}
	return cmp.Or(
		compareBool(g.balking[x.node.ID], g.balking[y.node.ID]),
		compareBool(w.busy[x.node.ID], w.busy[y.node.ID]),
		cmp.Compare(g.spread.onHost[a], g.spread.onHost[b]),
		memory,
		cmp.Compare(x.freeCPU(), y.freeCPU()),
		a-b,
	) < 0
}
