package cluster

import "slices"

// A TaskLock keeps tasks on the same data from overlapping. Exactly one of App, NewApp and Project is set.
type TaskLock struct {
	// App and Volume name a volume. Without Volume, the lock covers all volumes of the app or database.
	App    AppID      `json:"app,omitempty"`
	Volume VolumeName `json:"volume,omitempty"`
	// NewApp is the name of an app or database that the task creates.
	NewApp  AppName     `json:"new_app,omitempty"`
	Project ProjectName `json:"project,omitempty"`
	// Shared is set if the task uses the data without replacing it. Shared locks do not conflict with each other.
	Shared bool `json:"shared,omitempty"`
}

// Conflicts reports whether the holders of two locks must not run at the same time.
func (l TaskLock) Conflicts(other TaskLock) bool {
	same := l.App == other.App && l.NewApp == other.NewApp && l.Project == other.Project &&
		(l.Volume == other.Volume || l.Volume == "" || other.Volume == "")
	return same && (!l.Shared || !other.Shared)
}

// TasksAhead returns the earlier tasks for which t has to wait. A task takes all of its locks at its start, and waits only
// for earlier ones, so there are no deadlocks.
func (s *State) TasksAhead(t *Task) (ahead []*Task) {
	for other := range s.Tasks() {
		if other.State == TaskRunning && other.Index < t.Index && slices.ContainsFunc(other.OwnDetails().Locks, t.Needs) {
			ahead = append(ahead, other)
		}
	}
	return ahead
}

// Needs reports whether one of t's locks conflicts with l.
func (t *Task) Needs(l TaskLock) bool { return slices.ContainsFunc(t.OwnDetails().Locks, l.Conflicts) }

// ProjectLocks returns the locks of a task that releases the services of a project.
func (s *State) ProjectLocks(name ProjectName) []TaskLock {
	locks := []TaskLock{{Project: name}}
	for _, app := range s.MembersInOrder(name) {
		for _, l := range s.ReleaseLocks(app.Name) {
			locks = appendNew(locks, l)
		}
	}
	return locks
}

// ReleaseLocks returns the locks of a task that releases one app, whose migration may write to its data.
func (s *State) ReleaseLocks(name AppName) (locks []TaskLock) {
	app := s.LookupApp(name)
	if app == nil {
		return nil
	}
	for _, l := range app.Links {
		if to := s.LookupApp(l.To); to != nil && to.Service != nil {
			locks = append(locks, TaskLock{App: to.Identity(), Shared: true})
		}
	}
	return append(locks, TaskLock{App: app.Identity(), Shared: true})
}
