package projects

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/readiness/whatif"
)

// maxNodeTrials bounds the nodes whose loss is tried, largest first. Each trial is a pass over the whole cluster.
const maxNodeTrials = 5

// verdict runs the scheduler on the planned state, and again without each zone and without the largest nodes. It
// also returns what the first replica without a node lacks.
func (p *pass) verdict() (*api.PlanVerdict, scheduler.Lack) {
	v := &api.PlanVerdict{Tolerates: "nothing"}
	d := p.st.Draft(p.st.Index() + 1)
	for _, s := range p.services {
		if len(mounted(p.st, p.app(s))) > 0 && !s.isJob() || s.Database != nil && !p.hasStandby(s) {
			v.Pinned = append(v.Pinned, s.Name)
		}
		for a := range p.st.ReplicasOf(s.plan.App) {
			if s.plan.Restart || a.Slot > p.app(s).Quantity(a.Type) {
				d.RemoveAllocation(a)
			}
		}
	}
	for _, o := range p.orphans {
		for a := range p.st.AllocationsOf(o.App) {
			if o.Action == api.ActionDestroy {
				d.RemoveAllocation(a)
			}
		}
	}
	vacated := d.State()
	st, unplaced := p.place(vacated)
	if len(unplaced) > 0 {
		st, unplaced = p.place(p.placePinned(vacated, v.Pinned))
	}
	if v.Unplaced = slices.DeleteFunc(unplaced, p.unaffected); len(v.Unplaced) > 0 {
		first := v.Unplaced[0]
		return v, scheduler.LackOf(st, first.App, st.LookupApp(first.App).Latest, first.Type)
	}
	v.Nodes = map[string]cluster.NodeID{}
	for _, s := range p.services {
		for a := range st.ReplicasOf(s.plan.App) {
			v.Nodes[s.Name] = a.Node
		}
	}
	nodes := slices.DeleteFunc(slices.Collect(st.Nodes()), func(n *cluster.Node) bool { return n.State == cluster.NodeDown })
	if v.Limit = p.loseZones(st, nodes); v.Limit == "" {
		v.Tolerates = "zone"
	} else if why := p.loseNodes(st, nodes); why == "" {
		v.Tolerates = "node"
	} else {
		v.Limit = why
	}
	return v, scheduler.Lack{}
}

// placePinned returns st with the replicas of the services that have a volume. They keep their node during an apply, so
// the other services must not be given their room.
func (p *pass) placePinned(st *cluster.State, pinned []string) *cluster.State {
	return p.placeExcept(st, slices.DeleteFunc(slices.Clone(p.services), func(s *service) bool { return slices.Contains(pinned, s.Name) }))
}

// placeExcept returns st with all replicas placed that fit, except those of the given services.
func (p *pass) placeExcept(st *cluster.State, skipped []*service) *cluster.State {
	d := st.Draft(st.Index() + 1)
	for _, s := range skipped {
		stopped := *p.app(s)
		stopped.Stopped = []cluster.ProcessType{s.processType()}
		d.PutApp(stopped)
	}
	st, _ = p.place(d.State())
	d = st.Draft(st.Index() + 1)
	for _, s := range skipped {
		d.PutApp(*p.app(s))
	}
	return d.State()
}

func (p *pass) hasStandby(s *service) bool {
	return cmp.Or(s.Database.Standby, standbyOf(p.app(s))) != api.StandbyOff
}

// unaffected reports whether a replica lacks a node regardless of the plan, such as one whose volume's node is down.
func (p *pass) unaffected(u cluster.Unplaced) bool {
	return !slices.ContainsFunc(p.services, func(s *service) bool { return s.plan.App == u.App && len(s.plan.Changes) > 0 })
}

// place returns st with all replicas placed that fit, and the replicas of the project that do not.
func (p *pass) place(st *cluster.State) (*cluster.State, []cluster.Unplaced) {
	st, unplaced := whatif.Place(st, p.by.At)
	return st, slices.DeleteFunc(unplaced, func(u cluster.Unplaced) bool {
		return !slices.ContainsFunc(p.services, func(s *service) bool { return s.plan.App == u.App })
	})
}

// loseZones returns why the project does not survive the loss of some zone, or "".
func (p *pass) loseZones(st *cluster.State, nodes []*cluster.Node) string {
	zones := map[string][]*cluster.Node{}
	for _, n := range nodes {
		zones[n.Zone] = append(zones[n.Zone], n)
	}
	if len(zones) < 2 {
		return "the cluster has one zone"
	}
	for _, zone := range slices.Sorted(maps.Keys(zones)) {
		if why := p.lose(st, zones[zone]); why != "" {
			return fmt.Sprintf("without zone %s, %s", zone, why)
		}
	}
	return ""
}

// loseNodes returns why the project does not survive the loss of some node, or "".
func (p *pass) loseNodes(st *cluster.State, nodes []*cluster.Node) string {
	if len(nodes) < 2 {
		return "the cluster has one node"
	}
	nodes = slices.SortedStableFunc(slices.Values(nodes), func(a, b *cluster.Node) int { return cmp.Compare(b.MemoryBytes, a.MemoryBytes) })
	roles := whatif.RolesOf(st, nil)
	for i, n := range nodes {
		why := lacksRoles(roles, nodes[i:i+1])
		if why == "" && (i < maxNodeTrials || p.constrainedTo(st, n)) {
			why = p.lose(st, nodes[i:i+1])
		}
		if why != "" {
			return fmt.Sprintf("without node %s, %s", control.NodeName(st, n.ID), why)
		}
	}
	return ""
}

// constrainedTo reports whether n runs a replica of the project that not every node may take.
func (p *pass) constrainedTo(st *cluster.State, n *cluster.Node) bool {
	for _, s := range p.services {
		for a := range st.ReplicasOf(s.plan.App) {
			if r := p.current(s); a.Node == n.ID && r != nil && len(r.Processes[a.Type].Constraints) > 0 {
				return true
			}
		}
	}
	return false
}

// lacksRoles returns why the cluster stops working if it loses some of the nodes that are up, or "".
func lacksRoles(roles whatif.Roles, lost []*cluster.Node) string {
	switch left := roles.Without(lost); {
	case !left.Quorum:
		return "the servers have no quorum"
	case left.RoutersLeft == 0:
		return "no router is left"
	}
	return ""
}

// lose returns why the project does not recover from the loss of nodes, or "". Replicas with volumes do not count.
func (p *pass) lose(st *cluster.State, lost []*cluster.Node) string {
	if why := lacksRoles(whatif.RolesOf(st, nil), lost); why != "" {
		return why
	}
	_, unplaced := p.place(whatif.Without(st, lost, p.by.At))
	var names []string
	for _, u := range unplaced {
		if app, err := st.App(u.App); err == nil && app.Service == nil && len(st.AttachedTo(u.App, u.Type)) == 0 {
			names = append(names, app.Project.Service)
		}
	}
	if names = sorted(names); len(names) == 0 {
		return ""
	}
	return "no node has room for " + strings.Join(names, ", ")
}
