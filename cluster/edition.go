package cluster

// Edition distinguishes r from all other releases of its app and of earlier apps with the same name. It is 0 if
// unknown. Routers use it in cache keys.
func (r *Release) Edition() int64 {
	if r.CreatedAt.IsZero() {
		return 0
	}
	return r.CreatedAt.UnixNano()
}

// edition returns the Edition of a's current release, or 0 if there is none.
func (s *State) edition(a *App) int64 {
	if a == nil || a.Current == 0 {
		return 0
	}
	if r, ok := s.releases.get(releaseKey(a.Name, a.Current)); ok {
		return r.Edition()
	}
	return 0
}

// Static reports whether the web process is the file server for static sites. The builder sets ReservedBytes only for
// static sites, so this also works for releases that earlier versions stored.
func (r *Release) Static() bool {
	web := r.Processes[ProcessWeb]
	return web.ReservedBytes > 0 && len(web.Command) == 0
}

// static reports whether a's current release and the releases of all its upstreams are static sites.
func (s *State) static(a *App, upstreams []Upstream) bool {
	is := func(v ReleaseVersion) bool {
		r, ok := s.releases.get(releaseKey(a.Name, v))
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
