package fleet

import (
	"maps"

	"paas/cluster"
)

// refreshRoutes recomputes the routes of apps, and of those that depend on other changed records. It publishes a new
// table if the routes differ, or if the scheduler may wait for routers to acknowledge a newer index.
func (a *Assigner) refreshRoutes(d cluster.Diff, apps appSet) {
	a.addDependentRoutes(d, apps)
	next := *a.routes
	next.Domain = a.state.Settings().Domain
	for app := range apps {
		next = next.With(app, a.routesOf(app))
	}
	if next == *a.routes && next.Index > 0 && lastWebChange(d) <= next.Index {
		return
	}
	next.Index = a.state.Index()
	a.routes = &next
	for id := range a.routers {
		a.nodes[id].wake()
	}
}

// addDependentRoutes adds the apps whose routes depend on records of the cluster or of other apps.
func (a *Assigner) addDependentRoutes(d cluster.Diff, apps appSet) {
	apps[""] = true // the cluster's own domain
	parentMayDiffer := false
	for old, now := range d.Apps() {
		if old != nil {
			delete(a.children, old.Name)
		}
		if now != nil && d.New.Temporary(now) {
			a.children[now.Name] = true
		}
		parentMayDiffer = parentMayDiffer || old == nil || now == nil || affectsChildren(d, old, now)
	}
	if parentMayDiffer {
		maps.Copy(apps, a.children)
	}
	a.addPathDependents(d, apps)
	a.addSignInDependents(d, apps)
	if d.CertificatesChanged() || d.BaseDomainsChanged() {
		a.coverage = a.state.Coverage()
		for r := range a.routes.All() {
			apps[r.App] = true
		}
	}
}

// addPathDependents adds the apps for which cluster.State.DerivedPaths may have changed.
func (a *Assigner) addPathDependents(d cluster.Diff, apps appSet) {
	changed, withPaths := appSet{}, appSet{}
	for x := range cluster.Versions(d.Domains()) {
		changed[a.state.Settings().AppOf(x.Host)] = true
		if x.Path != "" {
			withPaths[x.App] = true
		}
	}
	for x := range cluster.Versions(d.Apps()) {
		changed[x.Name] = true
		if x.IsReview() {
			changed[x.Child.Parent] = true
		}
	}
	for name := range changed {
		for x := range a.state.PathsOn(a.state.Settings().Host(name)) {
			withPaths[x.App] = true
		}
		for x := range a.state.DomainsOf(name) {
			if x.Path != "" {
				withPaths[name] = true
			}
		}
	}
	if len(withPaths) == 0 {
		return
	}
	maps.Copy(apps, withPaths)
	for name := range a.children {
		if child := a.state.LookupApp(name).Child; child != nil && withPaths[child.Parent] {
			apps[name] = true
		}
	}
}

// affectsChildren reports whether the change of an app can change the routes of its children.
func affectsChildren(d cluster.Diff, old, now *cluster.App) bool {
	return old.Traffic != now.Traffic || old.Child != now.Child || old.Project != now.Project ||
		old.Destroying != now.Destroying ||
		old.Born() != now.Born() || (old.Latest == 0) != (now.Latest == 0) || d.Old.ServesWeb(old) != d.New.ServesWeb(now) ||
		d.Old.PendingTraffic(old) != d.New.PendingTraffic(now)
}

// lastWebChange returns the highest index at which one of the changed web replicas was observed or ordered to stop.
func lastWebChange(d cluster.Diff) (index uint64) {
	for _, x := range d.Allocations() {
		if x != nil && x.Type == cluster.ProcessWeb {
			index = max(index, x.ObservedIndex, x.DesiredIndex)
		}
	}
	return index
}
