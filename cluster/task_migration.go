package cluster

// resultsFromEvents returns the results of a task below LevelTaskResults, whose only record of them is the audit log. It
// is needed during a rolling upgrade, and for the migration at its end.
func (s *State) resultsFromEvents(t *Task) (r StepResults) {
	step := t.StepID()
	for e := range s.EventsSince(t.Index) {
		if e.Request != step {
			continue
		}
		r.Changed, r.Actions = true, appendNew(r.Actions, e.Action)
		switch e.Action {
		case "build.started":
			r.Builds = append(r.Builds, BuildID(e.Target))
		case "copy.started":
			r.Copies = append(r.Copies, s.copyFromEvents(e))
		case "deployment.started":
			for x := range s.Deployments(s.CurrentName(e.App)) {
				if x.Release.String() == e.Target && x.CreatedAt.Equal(e.At) {
					r.Deployments = append(r.Deployments, x.ID)
				}
			}
		}
	}
	return r
}

func (s *State) copyFromEvents(start *Event) CopyResult {
	app := s.CurrentName(start.App)
	c := CopyResult{App: s.IdentityOf(app), Volume: VolumeName(start.Target)}
	for e := range s.EventsSince(start.Index) {
		if failed := e.Action == "copy.failed"; (failed || e.Action == "copy.finished") && e.Target == start.Target && s.CurrentName(e.App) == app {
			c.Ended = true
			if failed {
				c.Failure = e.Text
			}
			return c
		}
	}
	if v, err := s.Volume(app, c.Volume); err == nil && v.Copy != nil {
		c.ID = v.Copy.ID
	}
	return c
}

// HasResultsOf reports whether ResultsOf is complete. Below LevelTaskResults, the audit log may have dropped some.
func (s *State) HasResultsOf(t *Task) bool {
	for oldest := range s.EventsSince(0) {
		return t.Details != nil || oldest.Index <= t.Index
	}
	return true
}
