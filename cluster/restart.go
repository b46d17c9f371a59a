package cluster

// RestartPolicy decides whether a replica starts again after an exit. The zero value is that of releases
// that have none, and acts like RestartAlways.
type RestartPolicy string

// The policies have the names that Compose uses.
const (
	RestartAlways    RestartPolicy = "always"
	RestartOnFailure RestartPolicy = "on-failure"
	RestartNever     RestartPolicy = "no"
)

// Restarts reports whether a replica that exits with a code starts again.
func (p RestartPolicy) Restarts(exitCode int) bool {
	return p != RestartNever && (p != RestartOnFailure || exitCode != 0)
}

// RestartPolicy returns c.Restart. c may be nil.
func (c *Container) RestartPolicy() RestartPolicy {
	if c == nil {
		return ""
	}
	return c.Restart
}

// Finished reports whether a is a replica that has exited, and that its policy does not restart. It keeps its slot until
// the next release or restart, whatever happens to its node.
func (a *Allocation) Finished() bool { return a.Run == nil && a.Observed.Result != "" }

// Completed reports whether a has finished with exit code 0.
func (a *Allocation) Completed() bool { return a.Finished() && a.Observed.Result == RunSucceeded }

// CompletedReplicas returns how many of app.Quantity(t) replicas have completed, and so are not expected to run.
func (s *State) CompletedReplicas(app *App, t ProcessType) int {
	slots := map[int]bool{}
	for a := range s.ReplicasOf(app.Name) {
		if a.Type == t && a.Completed() && a.Desired == DesiredRun && a.Slot <= app.Quantity(t) && a.Release == app.Current {
			slots[a.Slot] = true
		}
	}
	return len(slots)
}
