package fleet

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"paas/api/mesh"
	"paas/cluster"
)

// appLinks holds the link information that the nodes of one app need.
type appLinks struct {
	app       *cluster.App // the record that out was computed from
	out       []mesh.Link
	callers   []cluster.AppName   // apps by name, then public ports
	callerIDs []cluster.AppID     // the same apps
	primary   cluster.ProcessType // set for a database with callers
	fenced    bool                // that database has a standby
	target    linkTarget          // set for an app with callers
}

// linkTarget is what all links to one app have in common.
type linkTarget struct {
	id                      cluster.AppID
	exists, service, sleeps bool
	holds                   bool // only replication may connect
	project                 *cluster.ProjectMember
	hosts                   []mesh.LinkHost
}

// refreshLinks updates the links of the given apps and of their callers, and wakes the nodes of the apps whose links
// changed. It adds the targets of changed links to apps.
func (a *Assigner) refreshLinks(d cluster.Diff, apps appSet) {
	for old, now := range d.Apps() {
		a.indexLinks(old, now, apps)
	}
	stale := appSet{} // apps whose outgoing links may differ
	for name := range apps {
		old, l := a.links[name], a.incomingLinks(name)
		l.out = old.out
		if l.app == nil {
			delete(a.links, name)
		} else {
			a.links[name] = l
		}
		if old.app != l.app {
			stale[name] = true
		}
		if !reflect.DeepEqual(old.target, l.target) {
			for _, caller := range a.linkedFrom[name] {
				stale[caller] = true
			}
		}
		if old.primary != l.primary || old.fenced != l.fenced || !slices.Equal(old.callers, l.callers) ||
			!slices.Equal(old.callerIDs, l.callerIDs) {
			a.eachNodeOf(name, (*nodeAssignments).reassign)
		}
	}
	for name := range stale {
		l, exists := a.links[name]
		if !exists {
			continue
		}
		if out := outgoingLinks(l.app, a.links); !reflect.DeepEqual(l.out, out) {
			l.out = out
			a.links[name] = l
			a.eachNodeOf(name, (*nodeAssignments).relink)
		}
	}
}

// indexLinks updates linkedFrom for a changed app, and adds the targets of its links to apps. old or now may be nil.
func (a *Assigner) indexLinks(old, now *cluster.App, apps appSet) {
	was, is := linkTargets(old), linkTargets(now)
	if slices.Equal(was, is) && (len(is) == 0 || old.Identity() == now.Identity()) {
		return
	}
	for _, to := range was {
		i, _ := slices.BinarySearch(a.linkedFrom[to], old.Name)
		if a.linkedFrom[to] = slices.Delete(a.linkedFrom[to], i, i+1); len(a.linkedFrom[to]) == 0 {
			delete(a.linkedFrom, to)
		}
		apps[to] = true
	}
	for _, to := range is {
		i, _ := slices.BinarySearch(a.linkedFrom[to], now.Name)
		a.linkedFrom[to], apps[to] = slices.Insert(a.linkedFrom[to], i, now.Name), true
	}
}

// linkTargets returns the target of each link of an app, which may be nil.
func linkTargets(app *cluster.App) (all []cluster.AppName) {
	if app == nil {
		return nil
	}
	for _, l := range linksOf(app) {
		all = append(all, l.To)
	}
	return all
}

// incomingLinks returns the appLinks of an app without the outgoing links. It is zero if the app does not exist.
func (a *Assigner) incomingLinks(name cluster.AppName) appLinks {
	app := a.state.LookupApp(name)
	if app == nil {
		return appLinks{}
	}
	l := appLinks{app: app, callers: slices.Clone(a.linkedFrom[name])}
	for _, caller := range l.callers {
		l.callerIDs = append(l.callerIDs, a.state.IdentityOf(caller))
	}
	for _, p := range app.Ports {
		l.callers = append(l.callers, p.Caller())
	}
	if len(l.callers) > 0 {
		l.target = a.linkTarget(app)
		if app.Service != nil {
			l.primary, l.fenced = app.Service.Process(), app.Pair != nil
		}
	}
	return l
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
		l.Retired = false // older agents do not know the field
		link := mesh.Link{Link: l, ToID: to.target.id, Service: to.target.service, Sleeps: to.target.sleeps}
		if !to.target.holds || app.Service != nil {
			link.Hosts = to.target.hosts
		}
		if app.Service == nil && app.SameProject(to.app) {
			link.Aliases, link.Exact = to.app.Project.Aliases, app.KeepsPorts(l, to.app)
		}
		if app.Service == nil && to.target.service && !strings.HasPrefix(string(l.Host), string(l.To)+".") {
			link.Aliases = withCurrentName(link.Aliases, l.To, links)
		}
		out = append(out, link)
	}
	return out
}

// withCurrentName adds the host that a database has after a rename or a major upgrade, unless one of links has it. The
// URL that paas prints for the database has that host.
func withCurrentName(aliases []string, database cluster.AppName, links []cluster.Link) []string {
	host := database.PrivateHost()
	if slices.ContainsFunc(links, func(l cluster.Link) bool { return l.Host == host }) {
		return aliases
	}
	return append(slices.Clip(aliases), string(host))
}

// linkTarget describes an app to those that are linked to it.
func (a *Assigner) linkTarget(app *cluster.App) linkTarget {
	t := linkTarget{exists: true, service: app.Service != nil, sleeps: app.Sleeps(), holds: app.HoldsConnections(),
		id: app.Identity(), project: app.Project}
	for x := range a.state.AllocationsOf(app.Name) {
		if n, err := a.state.Node(x.Node); err == nil && a.state.AcceptsLinks(app, x) {
			t.hosts = append(t.hosts, mesh.LinkHost{Node: n.ID, Zone: n.Zone})
		}
	}
	slices.SortFunc(t.hosts, func(x, y mesh.LinkHost) int { return cmp.Compare(x.Node, y.Node) })
	t.hosts = slices.Compact(t.hosts)
	return t
}
