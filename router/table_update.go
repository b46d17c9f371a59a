package router

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/radix"
	"paas/cluster/routeset"
	"paas/internal/wait"
	"paas/router/access"
)

// SetRoutes replaces the route table. When it returns, no new request goes to a replica outside s, and Status reports
// s's index and the requests in flight on removed replicas. Unrelated connections are not affected. s is installed
// whatever its index, so the caller must ensure that it is newer.
//
// Its cost is proportional to the routes that s does not share with the previous table.
func (r *Router) SetRoutes(s routeset.Set) {
	r.install(s)
	wait.Notify(r.unsaved)
	r.ConfirmRoutes()
}

// SetTable is like SetRoutes, but rebuilds all routes. A nil t changes nothing.
func (r *Router) SetTable(t *cluster.RouteTable) {
	if t != nil {
		r.SetRoutes(routeset.FromTable(t))
	}
}

// tableUsage records what the routes of the current table refer to. It is guarded by the router's mu.
type tableUsage struct {
	allocations map[cluster.AllocationID]int // number of routes
	restarting  map[cluster.NodeID]int       // number of upstreams on other nodes with a planned restart
	hosts       map[string][]*route          // more than one with paths, or if apps claim the same host name
	ports       map[cluster.AppName][]cluster.PortRoute
	// unlisted are the apps that have left the table, but whose appLoad still has requests in flight.
	unlisted map[cluster.AppName]bool
}

func newTableUsage() tableUsage {
	return tableUsage{
		allocations: map[cluster.AllocationID]int{}, restarting: map[cluster.NodeID]int{}, hosts: map[string][]*route{},
		ports: map[cluster.AppName][]cluster.PortRoute{}, unlisted: map[cluster.AppName]bool{},
	}
}

func (r *Router) install(s routeset.Set) {
	r.mu.Lock()
	last := r.table.Load()
	next := *last
	next.source, next.routes, next.replaced = s, last.routes.Clone(), make(chan struct{})
	certsChanged, portsChanged := last.source.Domain != s.Domain || last.source.Index == 0, false
	var dropped []*route
	for was, now := range s.Since(last.source) {
		app := cmp.Or(was, now).App
		if now == nil {
			now = &cluster.AppRoutes{App: app}
		}
		old := last.routesOf(app)
		r.replaceRoutesLocked(&next, last, now)
		dropped = append(dropped, old...)
		certsChanged = certsChanged || !slices.EqualFunc(old, next.routesOf(app), sameCertificate)
		portsChanged = r.usage.setPorts(now) || portsChanged
	}
	r.endRestartsLocked(dropped)
	if portsChanged {
		r.setPortRoutes(slices.Concat(slices.Collect(maps.Values(r.usage.ports))...))
	}
	close(r.table.Swap(&next).replaced)
	r.releaseLocked(dropped)
	r.cache.store.Retain(next.servesScope)
	r.mu.Unlock()
	if certsChanged {
		r.certs.Refresh()
	}
	wait.Notify(r.changed)
}

// replaceRoutesLocked replaces the routes of one app in next, which is not published yet.
func (r *Router) replaceRoutesLocked(next, last *table, app *cluster.AppRoutes) {
	for _, old := range last.routesOf(app.App) {
		host := old.key()
		r.usage.hosts[host] = slices.DeleteFunc(r.usage.hosts[host], func(rt *route) bool { return rt == old })
		r.usage.resolve(next, host)
	}
	if len(app.Routes) == 0 {
		radix.Delete(&next.apps, app.App)
		r.usage.unlisted[app.App] = true
		return
	}
	routes, now := make([]*route, len(app.Routes)), time.Now()
	for i := range app.Routes {
		rt := r.newRouteLocked(&app.Routes[i], app.Page, now)
		host := rt.key()
		routes[i], rt.growing = rt, rt.grown(last.routes.Get(host).at(rt.Path), now)
		r.usage.hosts[host] = append(r.usage.hosts[host], rt)
		r.usage.resolve(next, host)
	}
	radix.Set(&next.apps, app.App, &routes)
	delete(r.usage.unlisted, app.App)
}

// key returns the route's host in lower case.
func (rt *route) key() string { return strings.ToLower(string(rt.Host)) }

// resolve updates the entry of a host in t. If several apps claim the host, the last one by name gets it.
func (u *tableUsage) resolve(t *table, host string) {
	var rt *route
	if claims := u.hosts[host]; slices.ContainsFunc(claims, func(rt *route) bool { return rt.Path != "" }) {
		rt = newPathEntry(claims)
	} else if len(claims) > 0 {
		rt = slices.MaxFunc(claims, func(a, b *route) int { return cmp.Compare(a.App, b.App) })
	} else {
		delete(u.hosts, host)
	}
	t.routes.Set(host, rt)
	if parent, ok := strings.CutPrefix(host, "*."); ok {
		radix.Set(&t.wildcards, parent, rt)
	}
}

// setPorts records the public ports of an app, and reports whether they changed.
func (u *tableUsage) setPorts(app *cluster.AppRoutes) bool {
	changed := !slices.EqualFunc(u.ports[app.App], app.Ports, cluster.PortRoute.Equal)
	u.ports[app.App] = app.Ports
	if len(app.Ports) == 0 {
		delete(u.ports, app.App)
	}
	return changed
}

// newRouteLocked prepares a route for requests. The caller must pass it to endRestartsLocked and releaseLocked when it
// leaves the table.
func (r *Router) newRouteLocked(spec *cluster.Route, page string, now time.Time) *route {
	load := r.loadLocked(spec.App, spec.Born)
	load.rules = access.NewRules(spec, load.rules, r.passwords)
	if !spec.Idle || spec.Wakes { // alerts on a running app need zeros, not missing series
		load.markReported()
	}
	rt := &route{Route: *spec, load: load, rules: load.rules, editions: editionsOf(spec), page: page}
	rt.policy = newPolicy(spec.Traffic)
	load.maxLongLived.Store(int64(cmp.Or(spec.Traffic, &cluster.TrafficRules{}).MaxConnections))
	rt.canary = load.canaryLocked(spec.Canary, now)
	for _, u := range spec.Upstreams {
		if r.restartsElsewhere(&u) {
			rt.Wakes = true // requests wait for it if there is no other replica
			r.usage.restarting[u.Node]++
			continue
		}
		replica := r.replicas.List(u)
		replica.SetTimeout(rt.policy.ownTimeout())
		rt.replicas = append(rt.replicas, replica)
		rt.add(replica, r.config.Node, r.config.Zone)
		r.usage.allocations[u.Allocation]++
	}
	if len(spec.Upstreams) > 0 && spec.Upstreams[0].Server { // only now, so that a silent server is still pinged early
		rt.policy = newPolicy(&cluster.TrafficRules{Timeout: serverTimeout})
	}
	rt.sticky = rt.replicasByToken()
	rt.canary.keepSessions(rt.sticky)
	return rt
}

func (r *Router) restartsElsewhere(u *cluster.Upstream) bool {
	return u.Restarting && u.Node != r.config.Node
}

// endRestartsLocked trusts the nodes again whose planned restart only the dropped routes mention.
func (r *Router) endRestartsLocked(dropped []*route) {
	for _, rt := range dropped {
		for _, u := range rt.Upstreams {
			if r.restartsElsewhere(&u) && decrement(r.usage.restarting, u.Node) {
				r.replicas.Restarted(u.Node)
			}
		}
	}
}

// releaseLocked retires the replicas that only the dropped routes use, and forgets the apps without routes or requests.
// The table without these routes must be published first.
func (r *Router) releaseLocked(dropped []*route) {
	for _, rt := range dropped {
		for _, replica := range rt.replicas {
			r.replicas.Unlist(replica)
			decrement(r.usage.allocations, replica.Allocation)
		}
	}
	r.replicas.Prune()
	r.forgetLoadsLocked()
}

// forgetLoadsLocked drops the apps that have no routes and nothing in flight.
func (r *Router) forgetLoadsLocked() {
	for app := range r.usage.unlisted {
		if !r.loads[app].more(0) {
			r.dropLoadLocked(app)
			delete(r.usage.unlisted, app)
		}
	}
}

// decrement lowers a count, and reports whether it has reached zero and was removed.
func decrement[K comparable](counts map[K]int, key K) bool {
	counts[key]--
	if counts[key] > 0 {
		return false
	}
	delete(counts, key)
	return true
}

// sameCertificate reports whether two routes need the same certificate.
func sameCertificate(a, b *route) bool {
	return a.Host == b.Host && a.Internal == b.Internal && a.Certificate == b.Certificate && a.Ends == b.Ends
}
