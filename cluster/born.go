package cluster

// Born identifies an app in node reports, because a rename or a new app may change the meaning of a name while a report
// is in flight. It is 0 for a nil app and for an app without a creation time.
func (a *App) Born() int64 {
	if a == nil || a.CreatedAt.IsZero() {
		return 0
	}
	return a.CreatedAt.UnixNano()
}

// BornOf returns App.Born of the named app, or 0 if there is none.
func (s *State) BornOf(name AppName) int64 {
	a, _ := s.apps.get(name)
	return a.Born()
}

// Reporter returns the current name of the app that a node reports with name and born. It returns "" if that app is
// gone and another app has its name. Older nodes send a born of 0; then only the name is used.
func (s *State) Reporter(name AppName, born int64) AppName {
	now := s.Called(name)
	if born == 0 || s.BornOf(now) == born {
		return now
	}
	for a := range s.apps.all() {
		if a.Born() == born {
			return a.Name
		}
	}
	if _, taken := s.apps.get(now); taken {
		return ""
	}
	return name
}
