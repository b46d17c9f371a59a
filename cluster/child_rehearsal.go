package cluster

// RehearsalRun marks the child in which a release is tried on copies of its parent's databases. The leader destroys
// that child when no request uses it.
type RehearsalRun struct {
	ID string `json:"id"`
	// Images are kept while the child exists, because a restore can take longer than a new image is kept without a
	// release.
	Images []Image `json:"-" cbor:"images,omitempty"`
	// Outbound allows connections to others than the copies.
	Outbound bool `json:"outbound,omitempty"`
}

// Rehearsal returns nil unless a is a rehearsal app. a may be nil.
func (a *App) Rehearsal() *RehearsalRun {
	if a == nil || a.Child == nil {
		return nil
	}
	return a.Child.Rehearsal
}

// RehearsalOf returns the rehearsal that an app or a database is part of, or nil. a may be nil.
func (s *State) RehearsalOf(a *App) *RehearsalRun {
	if a != nil && a.Child != nil && a.Service != nil {
		a = s.LookupApp(a.Child.Parent)
	}
	return a.Rehearsal()
}

// IsRehearsalCopy reports whether a may be a database of a rehearsal. It has the data of a database in which the users of
// its parent may have no role, so it inherits no roles, and counts as protected. a may be nil.
func (s *State) IsRehearsalCopy(a *App) bool {
	return a != nil && a.Service != nil && (s.RehearsalOf(a) != nil || s.RootOf(a) == nil)
}

// CheckIsolation returns a KindConflict error if a node would not isolate the containers of a rehearsal.
func (s *State) CheckIsolation() error {
	for n := range s.Nodes() {
		if n.Apps && !n.Supports(LevelRehearsals) {
			return Conflict("upgrade", "rehearsals are not possible yet").
				Because("node %s runs version %s, which cannot isolate them", n.Name, n.Version).
				WithFix("upgrade it", "paas cluster upgrade")
		}
	}
	return nil
}
