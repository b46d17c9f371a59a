package fleet

import (
	"maps"
	"reflect"
	"slices"

	"paas/api/mesh"
	"paas/cluster"
)

// appLinks holds the link information that the nodes of one app need.
type appLinks struct {
	out     []mesh.Link
	callers []cluster.AppName   // sorted
	primary cluster.ProcessType // set for a database with callers
	fenced  bool                // that database has a standby
}

// refreshLinks recomputes the links of all apps, and wakes the nodes of the apps whose links changed.
func (a *Assigner) refreshLinks() {
	now := map[cluster.AppName]appLinks{}
	for app := range a.state.Apps() {
		for _, l := range app.AllLinks() {
			target, err := a.state.App(l.To)
			if err != nil {
				continue // the other database of a finishing upgrade
			}
			from := now[app.Name]
			from.out = append(from.out, mesh.Link{Link: l, Hosts: a.linkHosts(app, target), Service: target.Service != nil,
				Sleeps: target.Sleeps()})
			now[app.Name] = from
			to := now[l.To]
			to.callers = append(to.callers, app.Name)
			if target.Service != nil {
				to.primary, to.fenced = target.Service.Process(), target.Pair != nil
			}
			now[l.To] = to
		}
	}
	for _, apps := range []map[cluster.AppName]appLinks{a.links, now} {
		for name := range apps {
			if s := a.shares[name]; s != nil && !reflect.DeepEqual(a.links[name], now[name]) {
				for node := range s.nodes {
					a.assignmentsOf(node).reassign()
				}
			}
		}
	}
	a.links = now
}

// linkHosts returns the nodes that should run the replicas behind a link. It ignores health, which each node tracks
// without a server.
func (a *Assigner) linkHosts(from, to *cluster.App) []mesh.LinkHost {
	s := a.shares[to.Name]
	if s == nil || to.HoldsConnections() && from.Service == nil {
		return nil
	}
	answers := func(x *cluster.Allocation) bool {
		if to.Service != nil {
			return x.Desired == cluster.DesiredRun && x.Type == to.Service.Process()
		}
		rel, err := a.state.Release(to.Name, x.Release)
		return err == nil && x.Desired == cluster.DesiredRun && x.Type == rel.LinkedProcess()
	}
	var hosts []mesh.LinkHost
	for _, id := range slices.Sorted(maps.Keys(s.nodes)) {
		if n, err := a.state.Node(id); err == nil && slices.ContainsFunc(s.nodes[id], answers) {
			hosts = append(hosts, mesh.LinkHost{Node: id, Zone: n.Zone})
		}
	}
	return hosts
}
