package cluster

// Edition tells a release from all others of its app, and from those of earlier apps with the same name; 0 if that
// is not known. Routers keep answers by it.
func (r *Release) Edition() int64 {
	if r.CreatedAt.IsZero() {
		return 0
	}
	return r.CreatedAt.UnixNano()
}

// edition is that of the release which serves a; 0 if there is none.
func (s *State) edition(a *App) int64 {
	if a == nil || a.Current == 0 {
		return 0
	}
	if r, ok := s.releases.get(releaseKey(a.Name, a.Current)); ok {
		return r.Edition()
	}
	return 0
}

// Static reports whether the web process is the file server of static sites. The builder sets ReservedBytes for them
// alone, so this also holds for releases that earlier versions stored.
func (r *Release) Static() bool {
	web := r.Processes[ProcessWeb]
	return web.ReservedBytes > 0 && len(web.Command) == 0
}

// static reports whether the current release of a, and that of each of its upstreams, is a static site.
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
