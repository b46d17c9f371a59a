package routeset

import (
	"iter"
	"slices"

	"paas/cluster"
	"paas/cluster/radix"
)

// Set is an immutable route table. The zero Set is empty.
type Set struct {
	Index  uint64
	Domain cluster.Hostname

	apps  radix.Tree[cluster.AppName, cluster.AppRoutes]
	paths int // the number of routes with a path or sign-in
}

// With returns s with the given routes for an app; nil removes the app. If they are equal to those in s, the result is
// equal to s.
func (s Set) With(app cluster.AppName, r *cluster.AppRoutes) Set {
	if old := s.Of(app); !equal(old, r) {
		s.paths += countPaths(r) - countPaths(old)
		radix.Set(&s.apps, app, r)
	}
	return s
}

// Of returns the routes of an app, or nil.
func (s Set) Of(app cluster.AppName) *cluster.AppRoutes {
	r, _ := radix.Get(s.apps, app)
	return r
}

// All yields the routes of all apps, by name.
func (s Set) All() iter.Seq[*cluster.AppRoutes] { return radix.Values(s.apps) }

// Since yields the old and the new routes of each app that was written since old. One of the two is nil if the app was
// added or removed.
func (s Set) Since(old Set) iter.Seq2[*cluster.AppRoutes, *cluster.AppRoutes] {
	return radix.Diff(old.apps, s.apps)
}

// Table returns s as a list of routes.
func (s Set) Table() *cluster.RouteTable {
	t := &cluster.RouteTable{Index: s.Index, Domain: s.Domain}
	for r := range s.All() {
		t.Add(r)
	}
	t.Sort()
	return t
}

// FromTable groups the routes of t by app.
func FromTable(t *cluster.RouteTable) Set {
	s := Set{Index: t.Index, Domain: t.Domain}
	of := func(app cluster.AppName) *cluster.AppRoutes {
		r := s.Of(app)
		if r == nil {
			r = &cluster.AppRoutes{App: app, Page: t.Pages[app]}
			radix.Set(&s.apps, app, r)
		}
		return r
	}
	for _, rt := range t.Routes {
		r := of(rt.App)
		r.Routes = append(r.Routes, rt)
		if needsLevelRouting(&rt) {
			s.paths++
		}
	}
	for _, p := range slices.Concat(t.Ports, t.UDPPorts) {
		r := of(p.App)
		r.Ports = append(r.Ports, p)
	}
	return s
}

func equal(a, b *cluster.AppRoutes) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Page == b.Page && slices.EqualFunc(a.Routes, b.Routes, equalRoute) &&
		slices.EqualFunc(a.Ports, b.Ports, cluster.PortRoute.Equal)
}

func equalRoute(x, y cluster.Route) bool {
	return x.Host == y.Host && x.App == y.App && x.Port == y.Port && x.Born == y.Born && x.Internal == y.Internal &&
		x.Certificate == y.Certificate && x.Ends == y.Ends && x.Idle == y.Idle && x.Stopped == y.Stopped &&
		x.Redirect == y.Redirect && x.Maintenance == y.Maintenance && x.Wakes == y.Wakes && x.Grows == y.Grows &&
		x.Edition == y.Edition && x.Static == y.Static && x.NoIndex == y.NoIndex && x.PasswordHash == y.PasswordHash &&
		x.Path == y.Path && x.Strip == y.Strip && x.RedirectURL == y.RedirectURL && x.SignIn.Same(y.SignIn) &&
		x.Canary.Same(y.Canary) && cluster.SameTraffic(x.Traffic, y.Traffic) && slices.Equal(x.Upstreams, y.Upstreams)
}
