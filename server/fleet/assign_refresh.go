package fleet

import (
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// How an assigner takes over a newer state.

// share is what one app is in the assigner's state.
type share struct {
	app       *cluster.App
	mark      cluster.Mark // of its allocations
	nodes     map[cluster.NodeID][]*cluster.Allocation
	upstreams []cluster.Upstream
	// served is when the routed allocations last changed, or what is wanted of them.
	served uint64
}

// refresh takes over a newer state.
func (a *Assigner) refresh(st *cluster.State) {
	if a.state != nil && st.Index() <= a.state.Index() {
		return
	}
	first, was, now := a.state == nil, a.marks, st.Marks()
	a.state, a.marks = st, now
	moved := first || was.Nodes != now.Nodes
	if moved || was.Removed != now.Removed {
		a.takeHosts()
	}
	if moved || was.Apps != now.Apps || was.Allocations != now.Allocations {
		a.takeApps(moved)
		a.refreshLinks()
	}
	if first || was.Domains != now.Domains {
		a.refreshDomains()
	}
	if first || was.Volumes != now.Volumes {
		a.takeVolumes()
	}
	if was.Releases != now.Releases {
		a.dropEnvs()
	}
	if moved || was.Apps != now.Apps || was.Allocations != now.Allocations || was.Domains != now.Domains ||
		was.Certificates != now.Certificates || was.DNSAccount != now.DNSAccount || a.table.Domain != st.Settings().Domain {
		a.takeRoutes()
	}
}

// takeHosts is for nodes that came, went or changed.
func (a *Assigner) takeHosts() {
	a.routers = map[cluster.NodeID]bool{}
	for n := range a.state.Nodes() {
		if n.Router {
			a.routers[n.ID] = true
		}
	}
	r := a.state.Roster()
	if a.roster != nil && a.roster.Same(r) {
		return
	}
	a.roster = r
	for id, n := range a.nodes {
		n.wake()
		if _, member := r.Member(id); !member && len(n.allocations) == 0 {
			delete(a.nodes, id)
		}
	}
}

// takeApps takes over the apps that changed; all of them when nodes may have moved to
// other zones.
func (a *Assigner) takeApps(moved bool) {
	shares := make(map[cluster.AppName]*share, len(a.shares))
	for app := range a.state.Apps() {
		old, mark := a.shares[app.Name], a.state.MarkOf(app.Name)
		if old != nil && !moved && old.app == app && old.mark == mark {
			shares[app.Name] = old
			continue
		}
		now := a.share(app, mark)
		shares[app.Name] = now
		a.distribute(app.Name, old, now)
	}
	for name, old := range a.shares {
		if shares[name] == nil {
			a.distribute(name, old, &share{})
		}
	}
	a.shares = shares
}

// share looks at one app.
func (a *Assigner) share(app *cluster.App, mark cluster.Mark) *share {
	s := &share{app: app, mark: mark, nodes: map[cluster.NodeID][]*cluster.Allocation{}, upstreams: a.state.Upstreams(app.Name)}
	for x := range a.state.AllocationsOf(app.Name) {
		s.nodes[x.Node] = append(s.nodes[x.Node], x)
		if x.Type == cluster.ProcessWeb {
			s.served = max(s.served, x.ObservedIndex, x.DesiredIndex)
		}
	}
	return s
}

// distribute gives nodes their parts of an app in place of those from before.
func (a *Assigner) distribute(app cluster.AppName, old, now *share) {
	for node, list := range now.nodes {
		n := a.assignmentsOf(node)
		if !sameAssignments(n.allocations[app], list) {
			n.reassign()
		}
		n.allocations[app] = list
	}
	if old == nil {
		return
	}
	for node := range old.nodes {
		if now.nodes[node] == nil {
			n := a.assignmentsOf(node)
			delete(n.allocations, app)
			n.reassign()
		}
	}
}

// sameAssignments compares what can change: which allocations there are, and what
// is wanted of them, and whether a run has started. All else of an allocation is fixed when it is placed.
func sameAssignments(a, b []*cluster.Allocation) bool {
	return slices.EqualFunc(a, b, func(x, y *cluster.Allocation) bool {
		return x.ID == y.ID && x.Desired == y.Desired && x.Started() == y.Started()
	})
}

// takeVolumes takes over which volumes nodes should get rid of.
func (a *Assigner) takeVolumes() {
	destroyed := map[cluster.NodeID][]cluster.VolumeID{}
	for v := range a.state.Volumes() {
		if v.Destroyed && v.Node != "" {
			destroyed[v.Node] = append(destroyed[v.Node], v.ID)
		}
	}
	for id, n := range a.nodes {
		if !slices.Equal(n.destroyed, destroyed[id]) {
			n.destroyed = destroyed[id]
			n.reassign()
		}
	}
}

// maxCheckHosts limits the domains that a health check tries.
const maxCheckHosts = 8

// refreshDomains recomputes the domains that serve each app, oldest first, and wakes the nodes of the apps whose domains
// changed.
func (a *Assigner) refreshDomains() {
	now := map[cluster.AppName][]cluster.Hostname{}
	for _, d := range slices.SortedStableFunc(a.state.Domains(), func(x, y *cluster.Domain) int { return x.CreatedAt.Compare(y.CreatedAt) }) {
		if d.Redirect == "" && d.Port == 0 && !strings.HasPrefix(string(d.Host), "*") && len(now[d.App]) < maxCheckHosts {
			now[d.App] = append(now[d.App], d.Host)
		}
	}
	for name, s := range a.shares {
		if !slices.Equal(a.domains[name], now[name]) {
			for node := range s.nodes {
				a.assignmentsOf(node).reassign()
			}
		}
	}
	a.domains = now
}

// dropEnvs forgets the configs of releases that are gone.
func (a *Assigner) dropEnvs() {
	for rel := range a.envs {
		if now, err := a.state.Release(rel.App, rel.Version); err != nil || now != rel {
			delete(a.envs, rel)
		}
	}
}

// takeRoutes replaces the table if it shows another picture, or if the scheduler may
// wait for routers to acknowledge something newer than it, although it does not show.
func (a *Assigner) takeRoutes() {
	t := a.state.RoutesTo(func(app cluster.AppName) []cluster.Upstream {
		if s := a.shares[app]; s != nil {
			return s.upstreams
		}
		return nil
	})
	served := uint64(0)
	for _, s := range a.shares {
		served = max(served, s.served)
	}
	if a.table != nil && served <= a.table.Index && sameRoutes(a.table, t) {
		return
	}
	a.table = t
	for id := range a.routers {
		a.assignmentsOf(id).wake()
	}
}

func sameRoutes(a, b *cluster.RouteTable) bool {
	return a.Domain == b.Domain && maps.Equal(a.Pages, b.Pages) && slices.EqualFunc(a.Routes, b.Routes, sameRoute) &&
		slices.EqualFunc(a.Ports, b.Ports, cluster.PortRoute.Equal)
}

func sameRoute(x, y cluster.Route) bool {
	return x.Host == y.Host && x.App == y.App && x.Port == y.Port && x.Born == y.Born && x.Internal == y.Internal &&
		x.Certificate == y.Certificate && x.Ends == y.Ends && x.Idle == y.Idle && x.Stopped == y.Stopped &&
		x.Redirect == y.Redirect && x.Maintenance == y.Maintenance && x.Wakes == y.Wakes && x.Grows == y.Grows &&
		x.Edition == y.Edition && x.Static == y.Static && x.NoIndex == y.NoIndex && x.Canary.Same(y.Canary) &&
		cluster.SameTraffic(x.Traffic, y.Traffic) && sameSlice(x.Upstreams, y.Upstreams)
}

// sameSlice is slices.Equal, but takes constant time for a slice and itself.
func sameSlice[T comparable](a, b []T) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0] || slices.Equal(a, b))
}
