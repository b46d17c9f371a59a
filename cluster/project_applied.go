package cluster

// AppliedService describes the last time that a service matched the file of its project's Git source.
type AppliedService struct {
	Commit string `json:"commit"`
	// Release was the service's latest release then.
	Release ReleaseVersion `json:"release,omitempty"`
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
