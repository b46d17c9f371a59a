package cluster

import (
	"cmp"
	"slices"
)

// Routes computes the route table of this state.
func (s *State) Routes() *RouteTable {
	t := &RouteTable{Index: s.index, Domain: s.settings.Domain}
	uploaded := s.Coverage()
	apps := map[AppName]bool{"": true}
	for a := range s.Apps() {
		apps[a.Name] = true
	}
	for d := range s.Domains() {
		apps[d.App] = true
	}
	for app := range apps { // sorted below
		if r := s.RoutesOf(app, uploaded); r != nil {
			t.Add(r)
		}
	}
	t.Sort()
	return t
}

// Add appends the routes of an app. Call Sort after the last one.
func (t *RouteTable) Add(r *AppRoutes) {
	t.Routes, t.Ports = append(t.Routes, r.Routes...), append(t.Ports, r.Ports...)
	if r.Page == "" {
		return
	}
	if t.Pages == nil {
		t.Pages = map[AppName]string{}
	}
	t.Pages[r.App] = r.Page
}

// Sort orders the routes by host, and the ports by number.
func (t *RouteTable) Sort() {
	slices.SortFunc(t.Routes, func(a, b Route) int { return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.App, b.App)) })
	slices.SortFunc(t.Ports, func(a, b PortRoute) int { return cmp.Or(a.Public-b.Public, cmp.Compare(a.App, b.App)) })
}

// AppRoutes is one app's part of a RouteTable. The App of the cluster's own domain is "".
type AppRoutes struct {
	App    AppName
	Routes []Route
	Page   string // the app's own maintenance page
	Ports  []PortRoute
}

// RoutesOf computes the routes of an app, or returns nil if it has none. uploaded is the state's Coverage.
//
// The result depends on the settings, the certificates, the app with its releases, allocations and domains, the apps
// that it is a child of, and the nodes of its allocations. For "", it depends on all domains and the servers instead.
func (s *State) RoutesOf(app AppName, uploaded Coverage) *AppRoutes {
	r := &AppRoutes{App: app}
	if app == "" {
		if own, ok := s.ownRoute(uploaded); ok {
			r.Routes = append(r.Routes, own)
		}
	}
	a, shared := s.LookupApp(app), s.sharedRoute(app)
	add := func(h, redirect Hostname, port int) {
		rt := shared
		rt.Host, rt.Redirect, rt.Port, rt.Upstreams = h, redirect, port, atPort(shared.Upstreams, port)
		rt.Internal = h.Private() || h.Wildcard()
		if c := uploaded.Of(h); c != nil {
			rt.Certificate, rt.Ends = c.ID, c.Ordered && s.dnsAccount == nil
		}
		r.Routes = append(r.Routes, rt)
	}
	if a != nil && !a.Destroying && a.Service == nil && (a.Child == nil || a.IsReview()) {
		add(s.settings.Host(app), "", 0)
	}
	for d := range s.DomainsOf(app) {
		add(d.Host, d.Redirect, d.Port)
	}
	if len(r.Routes) > 0 && shared.Maintenance {
		r.Page = a.Maintenance.Page
	}
	if r.Ports = s.portRoutes(a); len(r.Routes)+len(r.Ports) == 0 {
		return nil
	}
	return r
}

// sharedRoute returns the fields that all routes of an app have in common.
func (s *State) sharedRoute(app AppName) Route {
	rt := Route{App: app, Upstreams: s.Upstreams(app)}
	a := s.LookupApp(app)
	if a == nil {
		return rt
	}
	rt.Idle, rt.Stopped = a.Current == 0 || a.Quantity(ProcessWeb) == 0, a.Stops(ProcessWeb)
	rt.Wakes = !rt.Stopped && (a.Sleeps() || len(rt.Upstreams) == 0) && s.wakes(a)
	rt.Grows = s.grows(a, len(rt.Upstreams))
	if root := s.RootOf(a); root != nil && root.Traffic != nil { // a review app is as private as its parent
		rt.Traffic, rt.PasswordHash = root.Traffic, root.Traffic.PasswordHash
	}
	rt.NoIndex, rt.Maintenance = a.IsReview(), a.Maintenance != nil
	rt.Born, rt.Edition, rt.Static = a.Born(), s.edition(a), s.static(a, rt.Upstreams)
	rt.Canary = s.canaryOf(a, rt.Upstreams)
	return rt
}

// ownRoute leads from the cluster's own name to its servers, unless an app has that name.
func (s *State) ownRoute(uploaded Coverage) (Route, bool) {
	host := s.settings.Domain
	rt := Route{Host: host, Internal: host.Private()}
	if _, taken := s.domains.get(host); taken || host == "" {
		return rt, false
	}
	for n := range s.Servers() {
		rt.Upstreams = append(rt.Upstreams, Upstream{
			Allocation: AllocationID("server-" + string(n.ID)), Instance: "server", Node: n.ID, Zone: n.Zone, Server: true,
		})
	}
	if c := uploaded.Of(host); c != nil {
		rt.Certificate, rt.Ends = c.ID, c.Ordered && s.dnsAccount == nil
	}
	return rt, len(rt.Upstreams) > 0
}

// wakes reports whether a request that waits for a replica of a will get one soon: a scales to zero, or a replica of
// the current release is about to start, as after a rollback. One that crashed at startup may never serve.
func (s *State) wakes(a *App) bool {
	soon := a.Sleeps()
	for x := range s.AllocationsOf(a.Name) {
		if x.Type != ProcessWeb || x.Desired != DesiredRun {
			continue
		}
		switch x.Observed.State {
		case AllocationBackoff, AllocationFailed:
			return false
		case AllocationPending, AllocationStarting:
			soon = soon || x.Release == a.Current && x.Observed.Restarts == 0
		}
	}
	return soon
}

// grows reports whether fewer replicas of a serve than are wanted, and another one of the release
// that serves is on its way and has not crashed.
func (s *State) grows(a *App, serving int) bool {
	if serving == 0 || serving >= a.Quantity(ProcessWeb) {
		return false
	}
	for x := range s.AllocationsOf(a.Name) {
		if x.Type == ProcessWeb && x.Desired == DesiredRun && x.Release == a.Current &&
			x.Observed.State < AllocationHealthy && x.Observed.Restarts == 0 {
			return true
		}
	}
	return false
}

// Upstreams computes the replicas that routers send an app's requests to: a function of
// the app, its allocations with their releases, and the zones of nodes.
func (s *State) Upstreams(app AppName) []Upstream {
	var ups, doubtful []Upstream
	for a := range s.AllocationsOf(app) {
		switch {
		case a.Routed():
			ups = append(ups, s.upstream(a))
		case a.Doubtful():
			doubtful = append(doubtful, s.upstream(a))
		}
	}
	if a, ok := s.apps.get(app); ok && len(ups) < LeastServing(a.Quantity(ProcessWeb)) {
		ups = append(ups, doubtful...)
	}
	return ups
}

// upstream is a as routers know it.
func (s *State) upstream(a *Allocation) Upstream {
	u := Upstream{Allocation: a.ID, Instance: a.Instance(), Node: a.Node, Address: a.Observed.Address}
	if n, ok := s.nodes.get(a.Node); ok {
		u.Zone, u.Restarting = n.Zone, n.Restart != nil
	}
	if r, ok := s.releases.get(releaseKey(a.App, a.Release)); ok {
		u.Protocol, u.Edition = r.Processes[a.Type].Protocol, r.Edition()
	}
	return u
}
