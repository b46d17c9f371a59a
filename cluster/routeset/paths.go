package routeset

import (
	"slices"

	"paas/cluster"
)

// SplitPaths separates all routes of the host names that have a path from the rest. A router that does not know paths
// may get only the rest: it would send all requests for such a host name to one of its apps. Host names with sign-in
// are separated too, because that router would admit everyone.
func (s Set) SplitPaths() (rest Set, withPaths []cluster.Route) {
	if s.paths == 0 {
		return s, nil
	}
	hosts := map[cluster.Hostname]bool{}
	for app := range s.All() {
		for _, rt := range app.Routes {
			if needsLevelRouting(&rt) {
				hosts[rt.Host] = true
			}
		}
	}
	rest = s
	for app := range s.All() {
		if !slices.ContainsFunc(app.Routes, func(rt cluster.Route) bool { return hosts[rt.Host] }) {
			continue
		}
		kept := *app
		kept.Routes = nil
		for _, rt := range app.Routes {
			if hosts[rt.Host] {
				withPaths = append(withPaths, rt)
			} else {
				kept.Routes = append(kept.Routes, rt)
			}
		}
		rest = rest.With(app.App, &kept)
	}
	return rest, withPaths
}

// WithoutPaths returns s for a router that does not know paths. A host name with paths gets one route without replicas,
// so that the router responds with 503, and does not fall back to a wildcard.
func (s Set) WithoutPaths() Set {
	rest, withPaths := s.SplitPaths()
	closed := map[cluster.Hostname]bool{}
	for _, rt := range withPaths {
		if closed[rt.Host] {
			continue
		}
		closed[rt.Host] = true
		app := *rest.Of(rt.App)
		app.Routes = append(slices.Clip(app.Routes), cluster.Route{Host: rt.Host, App: rt.App, Born: rt.Born, Internal: rt.Internal,
			Certificate: rt.Certificate, Ends: rt.Ends, Traffic: rt.Traffic, PasswordHash: rt.PasswordHash})
		rest = rest.With(rt.App, &app)
	}
	return rest
}

func countPaths(r *cluster.AppRoutes) (n int) {
	if r == nil {
		return 0
	}
	for i := range r.Routes {
		if needsLevelRouting(&r.Routes[i]) {
			n++
		}
	}
	return n
}

// needsLevelRouting reports whether a router below cluster.LevelRouting must not serve rt.
func needsLevelRouting(rt *cluster.Route) bool { return rt.Path != "" || rt.Traffic.RequiresSignIn() }
