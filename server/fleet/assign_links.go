package fleet

import (
	"maps"
	"reflect"
	"slices"

	"paas/api/mesh"
	"paas/cluster"
)

// appLinks holds what the hosts of one app have to know of links.
type appLinks struct {
	out     []mesh.Link
	callers []cluster.AppName   // sorted
	primary cluster.ProcessType // of a service that has callers
	fenced  bool                // such a service has a standby
}

// takeLinks takes over the links of all apps, and tells the hosts of those whose links changed.
func (a *Assigner) takeLinks() {
	now := map[cluster.AppName]appLinks{}
	for app := range a.state.Apps() {
		for _, l := range app.AllLinks() {
			target, err := a.state.App(l.To)
			if err != nil {
				continue // the other service of an upgrade that ends
			}
			from := now[app.Name]
			from.out = append(from.out, mesh.Link{Link: l, Hosts: a.linkHosts(app, target), Service: target.Service != nil})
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
					a.station(node).reassign()
				}
			}
		}
	}
	a.links = now
}

// linkHosts lists the hosts that are to run replicas that links lead to. Health is left to each
// host, which knows it without a server.
func (a *Assigner) linkHosts(from, to *cluster.App) []mesh.LinkHost {
	s := a.shares[to.Name]
	if s == nil || to.Holds() && from.Service == nil {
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
