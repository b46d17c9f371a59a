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
	app     *cluster.App // the record that out was computed from
	out     []mesh.Link
	callers []cluster.AppName   // apps by name, then public ports
	primary cluster.ProcessType // set for a database with callers
	fenced  bool                // that database has a standby
	target  linkTarget          // set for an app with callers
}

// linkTarget is what all links to one app have in common.
type linkTarget struct {
	exists, service, sleeps bool
	holds                   bool // only replication may connect
	project                 *cluster.ProjectMember
	hosts                   []mesh.LinkHost
}

// refreshLinks updates the links of all apps, and wakes the nodes of the apps whose links changed. A project has a
// link for each pair of services, so an app's links are rebuilt only if it or one of their targets changed.
func (a *Assigner) refreshLinks() {
	was, callers := a.links, a.callers()
	now, changed := make(map[cluster.AppName]appLinks, len(a.shares)), map[cluster.AppName]bool{}
	stale := map[cluster.AppName]bool{}
	for name, s := range a.shares {
		old, l := was[name], appLinks{app: s.app, callers: callers[name]}
		if len(l.callers) > 0 {
			l.target = a.linkTarget(s)
			if s.app.Service != nil {
				l.primary, l.fenced = s.app.Service.Process(), s.app.Pair != nil
			}
		}
		l.out, stale[name] = old.out, stale[name] || old.app != s.app
		if !reflect.DeepEqual(old.target, l.target) {
			markAll(stale, l.callers)
		}
		now[name] = l
		changed[name] = old.primary != l.primary || old.fenced != l.fenced || !sameSlice(old.callers, l.callers)
	}
	for name, old := range was {
		if a.shares[name] == nil {
			markAll(stale, old.callers)
		}
	}
	for name, l := range now {
		if stale[name] {
			l.out = outgoingLinks(l.app, now)
			now[name], changed[name] = l, changed[name] || !reflect.DeepEqual(was[name].out, l.out)
		}
		if changed[name] {
			for node := range a.shares[name].nodes {
				a.assignmentsOf(node).reassign()
			}
		}
	}
	a.links = now
}

func markAll(set map[cluster.AppName]bool, names []cluster.AppName) {
	for _, name := range names {
		set[name] = true
	}
}

// callers returns who may connect to each app. It reuses the last result if no app has changed.
func (a *Assigner) callers() map[cluster.AppName][]cluster.AppName {
	all, edited := map[cluster.AppName][]cluster.AppName{}, len(a.links) != len(a.shares)
	for name, l := range a.links {
		edited = edited || a.shares[name] == nil || a.shares[name].app != l.app
		all[name] = l.callers
	}
	if !edited {
		return all
	}
	clear(all)
	for app := range a.state.Apps() {
		for _, l := range linksOf(app) {
			all[l.To] = append(all[l.To], app.Name)
		}
	}
	for name, s := range a.shares {
		for _, p := range s.app.Ports {
			all[name] = append(all[name], cluster.PublicCaller(p.Target))
		}
	}
	return all
}

// linksOf returns an app's links, including the one of a project's service to itself.
func linksOf(app *cluster.App) []cluster.Link {
	links := app.AllLinks()
	if app.Project == nil || app.Service != nil ||
		slices.ContainsFunc(links, func(l cluster.Link) bool { return l.To == app.Name }) {
		return links
	}
	return append(slices.Clip(links), cluster.OwnLink(app.Name))
}

// outgoingLinks returns an app's links as its gateways need them.
func outgoingLinks(app *cluster.App, all map[cluster.AppName]appLinks) []mesh.Link {
	links := linksOf(app)
	out := slices.Grow([]mesh.Link(nil), len(links))
	for _, l := range links {
		to := all[l.To]
		if !to.target.exists {
			continue // the other database of a finishing upgrade
		}
		link := mesh.Link{Link: l, Service: to.target.service, Sleeps: to.target.sleeps}
		if !to.target.holds || app.Service != nil {
			link.Hosts = to.target.hosts
		}
		if app.Service == nil && app.SameProject(to.app) {
			// The URL in a variable has no port, so such a link still needs port 80 for the app's own.
			link.Aliases, link.Exact = to.app.Project.Aliases, l.Variable == ""
		}
		out = append(out, link)
	}
	return out
}

// linkTarget describes an app to those that are linked to it.
func (a *Assigner) linkTarget(s *share) linkTarget {
	t := linkTarget{exists: true, service: s.app.Service != nil, sleeps: s.app.Sleeps(), holds: s.app.HoldsConnections(),
		project: s.app.Project}
	accepts := func(x *cluster.Allocation) bool { return a.state.AcceptsLinks(s.app, x) }
	for _, id := range slices.Sorted(maps.Keys(s.nodes)) {
		if n, err := a.state.Node(id); err == nil && slices.ContainsFunc(s.nodes[id], accepts) {
			t.hosts = append(t.hosts, mesh.LinkHost{Node: id, Zone: n.Zone})
		}
	}
	return t
}
