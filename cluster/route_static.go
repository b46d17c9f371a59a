package cluster

import (
	"cmp"

	"paas/cluster/radix"
)

// Static reports whether the web process is the file server for static sites. Earlier builders set ReservedBytes only for
// static sites, and their releases have no other sign of one.
func (r *Release) Static() bool {
	built := r.Processes[ProcessWeb]
	if r.Declaration != nil { // every Compose service has a reservation
		built = cmp.Or(r.Origin, &Origin{}).Processes[ProcessWeb]
	}
	web, exists := r.Processes[ProcessWeb]
	return exists && built.ReservedBytes > 0 && !built.Dynamic && len(web.Command) == 0
}

// static reports whether a's current release and the releases of all its upstreams are static sites.
func (s *State) static(a *App, upstreams []Upstream) bool {
	is := func(v ReleaseVersion) bool {
		r, ok := radix.Get(s.releases, releaseKey(a.Name, v))
		return ok && r.Static()
	}
	if a == nil || !is(a.Current) {
		return false
	}
	for _, u := range upstreams {
		if x, err := s.Allocation(u.Allocation); err != nil || x.Release != a.Current && !is(x.Release) {
			return false
		}
	}
	return true
}
