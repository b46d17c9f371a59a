package scheduler

import (
	"math"
	"slices"
	"sort"
	"strings"

	"paas/cluster"
)

// Fit reports the replicas of app's formation that would fit nowhere if its
// quantities were changed to the given ones; nil if all would. Types that the
// serving release does not have, and an app that serves nothing yet, need no
// room. It looks at the room that is reserved now, less what the change frees.
func Fit(s *cluster.State, app cluster.AppName, quantities map[cluster.ProcessType]int) []cluster.Unplaced {
	return fit(s, app, quantities).plan.Unplaced
}

// LackToFit returns what the first replica that Fit reports lacks.
func LackToFit(s *cluster.State, app cluster.AppName, quantities map[cluster.ProcessType]int) Lack {
	p := fit(s, app, quantities)
	for _, n := range p.needs {
		if len(p.plan.Unplaced) > 0 && n.group.typ == p.plan.Unplaced[0].Type {
			return p.world.lack(n.group.demand)
		}
	}
	return Lack{}
}

// fit returns the pass that has placed the replicas of Fit.
func fit(s *cluster.State, app cluster.AppName, quantities map[cluster.ProcessType]int) *pass {
	p := &pass{state: s, world: newWorld(s)}
	a, err := s.App(app)
	if err != nil {
		return p
	}
	changed := *a
	changed.Formation = cluster.CloneConfig(a.Formation)
	for t, n := range quantities {
		changed.Formation[t] = n
	}
	v, ok := p.view(&changed)
	if !ok || v.target == nil {
		return p
	}
	p.freeExcess(v)
	for _, g := range v.groups {
		if _, asked := quantities[g.typ]; asked && !g.removed {
			p.fill(v, g)
		}
	}
	p.placeNeeds()
	return p
}

// NeverFits returns, node by node, why no node could run a process even if it were empty; nil if one could.
func NeverFits(s *cluster.State, proc cluster.Process) []string {
	w := newWorld(s)
	if d := w.demandOfProcess(proc, ""); w.neverFits(d) {
		return w.explainEmpty(d)
	}
	return nil
}

// freeExcess gives back what slots that are not wanted any more reserve.
func (p *pass) freeExcess(v *appView) {
	for _, g := range v.groups {
		for _, r := range g.replicas {
			i, known := p.world.byID[r.a.Node]
			if g.slot(r) == nil && known && r.a.Live() {
				p.world.release(i, demand{Reservation: p.state.ClaimOf(r.a)})
			}
		}
	}
}

// fill asks for every slot that nothing holds.
func (p *pass) fill(v *appView, g *group) {
	for i := range g.slots {
		if s := &g.slots[i]; s.keeper == nil && s.cover == nil && s.finished == nil {
			p.needs = append(p.needs, need{app: v.app.Name, release: v.target.Version, group: g, slot: i + 1})
		}
	}
}

// Room returns how many more replicas of each process type of an app would fit, each type on its own. It omits the types
// with volumes. It agrees with Fit, but takes no time for each replica.
func Room(s *cluster.State, app *cluster.App) map[cluster.ProcessType]int {
	p := &pass{state: s, world: newWorld(s)}
	v, ok := p.view(app)
	if !ok || v.target == nil {
		return nil
	}
	p.freeExcess(v)
	room := map[cluster.ProcessType]int{}
	for _, g := range v.groups {
		if !g.removed && len(g.volumes) == 0 {
			p.needs = nil
			p.fill(v, g)
			room[g.typ] = max(0, min(p.world.roomFor(g)-len(p.needs), cluster.MaxReplicas-len(g.slots)))
		}
	}
	return room
}

// roomFor counts the further replicas of g that the filters and the zone rule allow.
func (w *world) roomFor(g *group) (total int) {
	spread, fits, ceiling := w.spreadFor(g), make([]int, len(w.zones)), math.MaxInt
	for i, z := range w.zones {
		for _, h := range z.hosts {
			fits[i] += w.hosts[h].roomFor(g.demand)
		}
		if has, live := spread.inZone[z.name]; live {
			ceiling = min(ceiling, has+fits[i]+maxSkew)
		}
	}
	for i, z := range w.zones {
		if has, live := spread.inZone[z.name]; live {
			fits[i] = min(fits[i], max(0, ceiling-has))
		}
		total += fits[i]
	}
	return total
}

// roomFor counts how often d passes the filters on h.
func (h *host) roomFor(d demand) int {
	filled := *h
	return sort.Search(cluster.MaxReplicas, func(n int) bool {
		filled.reserved = h.reserved.Add(cluster.Reservation{MemoryBytes: int64(n) * d.MemoryBytes, CPUMilli: int64(n) * d.CPUMilli})
		return refused(&filled, d) != nil
	})
}

// StandbyNode chooses the host for the standby of a database on primary: the freest one with room, in another zone
// if possible. If there is none, it says why, node by node.
func StandbyNode(s *cluster.State, proc cluster.Process, arch string, primary *cluster.Node) (cluster.NodeID, []string) {
	w := newWorld(s)
	w.hosts = slices.DeleteFunc(w.hosts, func(h host) bool { return h.node.ID == primary.ID })
	if len(w.hosts) == 0 {
		return "", []string{"the cluster has only one node"}
	}
	d := w.demandOfProcess(proc, arch)
	for _, anyZone := range []bool{false, true} {
		if best := w.freest(func(h *host) bool { return refused(h, d) == nil && (anyZone || h.node.Zone != primary.Zone) }); best != nil {
			return best.node.ID, nil
		}
	}
	return "", explainHosts(w.hosts, d, nil)
}

// OneOff is a one-off process that runs on a node. The state knows only detached ones.
type OneOff struct {
	Node        cluster.NodeID
	MemoryBytes int64
}

// PickNode chooses a node for a one-off process of an image's architecture ("" is
// any): the one with the most free memory, so that it disturbs least. What running
// ones take is not free; CPU is not reserved for what ends soon. A full node takes one
// such process at a time beyond its size: its agent lets the kernel end that one first
// when memory runs out. If there is none the error is of KindUnplaceable and says
// why, node by node.
func PickNode(s *cluster.State, proc cluster.Process, arch string, running ...OneOff) (cluster.NodeID, error) {
	w := newWorld(s)
	running = slices.Concat(running, w.detached())
	for _, o := range running {
		if i, known := w.byID[o.Node]; known {
			w.reserve(i, demand{Reservation: cluster.Reservation{MemoryBytes: o.MemoryBytes}})
		}
	}
	d := w.demandOfProcess(proc, arch)
	d.CPUMilli = 0
	if best := w.freest(func(h *host) bool { return refused(h, d) == nil }); best != nil {
		return best.node.ID, nil
	}
	if best := w.freest(func(h *host) bool {
		free := slices.IndexFunc(running, func(o OneOff) bool { return o.Node == h.node.ID }) < 0
		return free && refused(&host{node: h.node}, d) == nil
	}); best != nil {
		return best.node.ID, nil
	}
	reasons := explainHosts(w.hosts, d, nil)
	return "", cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "no node can run the process").
		Because("%s", strings.Join(reasons, "; ")).
		WithFix("check the free capacity", "paas nodes")
}

// freest returns the host with the most free memory of those that suit, or nil.
func (w *world) freest(suits func(*host) bool) *host {
	var best *host
	for i := range w.hosts {
		if h := &w.hosts[i]; suits(h) && (best == nil || h.freeMemory() > best.freeMemory()) {
			best = h
		}
	}
	return best
}
