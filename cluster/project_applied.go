package cluster

import "slices"

// AppliedService describes the last time that a service matched the file of its project's Git source.
type AppliedService struct {
	Commit string `json:"commit"`
	// Release was the service's latest release then.
	Release ReleaseVersion `json:"release,omitempty"`
	// Shared has the Secret.Shared of each variable that the file may have copied into the service. It is 0 if the project
	// lacked that variable.
	Shared map[string]uint64 `json:"shared,omitempty"`
}

// RevertedCommit records that a user has rolled back what the file of a project's Git source gives a service.
type RevertedCommit struct {
	// Commit is the last one that the source had tried.
	Commit string `json:"commit"`
	// From served before the first such rollback, and By is that rollback.
	From ReleaseVersion `json:"from"`
	By   ReleaseVersion `json:"by"`
}

// Reverts reports whether the service a is rolled back from a commit, which the source has not applied to it since.
func (s *ProjectSource) Reverts(a *App, commit string) bool {
	r := a.Reverted
	return s != nil && r != nil && r.Commit == commit && r.By > s.Services[a.Project.Service].Release
}

// StaleCopies returns the apps in which the file of p's Git source has left an earlier value of a shared variable, by the
// name of that variable. The apps are sorted.
func (s *State) StaleCopies(p Project) map[string][]AppName {
	all := map[string][]AppName{}
	if p.Source == nil {
		return all
	}
	for name, app := range s.Members(p.Name) {
		for key, revision := range p.Source.Services[name].Shared {
			if app.Service == nil && !app.Destroying && p.Config[key].Shared != revision {
				all[key] = append(all[key], app.Name)
				slices.Sort(all[key])
			}
		}
	}
	return all
}
