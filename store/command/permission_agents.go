package command

import (
	"cmp"

	"paas/cluster"
)

// deniedToAgents returns what c does that an agent token must not, or "". A command that is not listed here is denied,
// so a new one is closed to agents. The caller's role and the table of effects apply in addition.
func deniedToAgents(s *cluster.State, c Command) string {
	switch c := c.(type) {
	case CreateApp, UpdateApp, Scale, Restart, AdjustProcess, StartBuild, FinishBuild, ApplyPlan, RevokeToken:
		return ""
	case CreateService:
		return cmp.Or(when((c.Restore || c.Reuse) && c.Project == nil && c.Parent == "", "start a database on existing data"),
			when(c.AdoptedBy != "", "add a database to a project without a Compose file"))
	case SetStandby, CreateVolume, AttachVolume, AddDomain, SetMaintenance, SetUpdates: // by Compose files
		return ""
	case ChangeConfig, CreateRelease, Rollback, ArrangeService, SetAutoscale, LinkApp, JoinProject:
		return ""
	case StartTask, CancelTask: // each step is authorized like its route
		return ""
	case UpdateProject:
		project, _ := s.Project(c.Name)
		return cmp.Or(when(c.File == nil || c.Protected != nil || c.Title != nil || c.Cloned, "change the settings of a project"),
			when(project.File.Box != nil, "replace or remove the stored Compose file"))
	case StartRun:
		return when(c.Command != nil || !runsOnce(s, c), "run one-off commands or cron jobs")
	case BeginDataRollback:
		return "roll back data"
	case SetGitRetention:
		return "change how long Git branches are kept"
	case DestroyApp, DestroyVolume, DetachVolume, RemoveDomain, UnlinkApp:
		return "remove anything"
	}
	return "make this change"
}

func when(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// runsOnce reports whether c starts a Compose service that runs with each release, such as a migration.
func runsOnce(s *cluster.State, c StartRun) bool {
	r, err := s.Release(c.App, c.Release)
	return err == nil && r.Declaration != nil && r.Declaration.Once && r.Declaration.Type() == c.Type
}
