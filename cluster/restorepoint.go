package cluster

import (
	"slices"
	"time"
)

// RestorePoint locates the data from before an image update, or before the run of a migration service. It needs
// LevelOrigins.
type RestorePoint struct {
	// At is by the leader's clock. Each database with a log has all commits until then.
	At   time.Time   `json:"at"`
	Data []DataPoint `json:"data"`
}

// AddPoints adds the points of the data of which x has none yet.
func (x *Deployment) AddPoints(points []DataPoint) {
	for _, p := range points {
		if !slices.ContainsFunc(x.Data, p.SameData) {
			x.Data = append(slices.Clip(x.Data), p)
		}
	}
}

// RunsOnce reports whether a is a Compose service that runs once for each release, such as a migration.
func (s *State) RunsOnce(a *App) bool {
	r, err := s.Release(a.Name, a.Current)
	return err == nil && r.Declaration != nil && r.Declaration.Once
}

// Dependencies returns the services that a depends on directly.
func (s *State) Dependencies(a *App) (all []*App) {
	if a.Project == nil || len(a.Project.DependsOn) == 0 {
		return nil
	}
	members := s.Members(a.Project.Name)
	for _, service := range a.Project.DependsOn {
		if other := members[service]; other != nil {
			all = append(all, other)
		}
	}
	return all
}

// BrokenBy returns the failed deployment with a restore point since which the current release of a does not start, or
// nil. That deployment has probably migrated the data.
func (s *State) BrokenBy(a *App, now time.Time) *Deployment {
	x := s.Suspect(a)
	if x == nil || a.DataRollback.Active() || s.ActiveDeployment(a.Name) != nil || s.CanServeAgain(a, now) {
		return nil
	}
	return x
}

// Suspect returns the failed deployment with a restore point whose data the current release of a is not yet known to
// tolerate, or nil.
func (s *State) Suspect(a *App) (found *Deployment) {
	if a.Latest == a.Current {
		return nil
	}
	for x := range s.Deployments(a.Name) {
		if x.Release > a.Current && x.Returns { // the current release still worked when x began
			found = x
		}
	}
	if found == nil || !found.State.Ended() || found.DataAt.IsZero() || found.Tolerated {
		return nil
	}
	return found
}
