package server

import (
	"context"

	"paas/cluster"
	"paas/server/apps/jobs"
	"paas/server/auth"
	"paas/server/control"
	"paas/server/data/datarollback"
	"paas/server/deploy"
	"paas/server/deploy/pipeline"
	"paas/server/network/ports"
	"paas/server/projects"
	"paas/server/projects/environments"
	"paas/server/projects/gitops"
	"paas/server/projects/sharing"
)

// assembleProjects builds projects with their environments, and the features that they use: jobs and public ports.
// commit reads the source of a project.
func (s *Server) assembleProjects(
	deployer *deploy.Deployer, rollbacks *datarollback.Manager,
	commit func(context.Context, cluster.ProjectName, string) (pipeline.Source, error),
) ([]control.Part, *gitops.Manager) {
	scheduled := jobs.New(s.Plane, deployer)
	public := ports.New(s.Plane, ports.Config{Routers: s.fleet.RouterStatuses, Routes: s.fleet.Assigner().Routes,
		Own: func() []string { return append(s.ownListeners(), s.fleet.ServerListeners()...) }})
	manager := projects.New(s.Plane, projects.Config{Deployer: deployer, Databases: s.databases, Jobs: scheduled, SaveLast: s.backups.SaveLast,
		MarkMigration: rollbacks.MarkMigration, CheckPort: public.CheckOwn, Perform: s.tasks.Perform,
		URL: func(host cluster.Hostname) string { return s.WebPorts().URL(host) }})
	copies := environments.New(s.Plane, environments.Config{Projects: manager, Backups: s.backups, Copies: s.tempCopies})
	commits := gitops.New(s.Plane, gitops.Config{Projects: manager, Environments: copies, Actor: auth.ActorOf, Commit: commit,
		TempDir: s.layout.tmp()})
	s.commits = commits
	return []control.Part{scheduled.Part(), public.Part(), manager.Part(), sharing.New(s.Plane, deployer).Part(), copies.Part(),
		commits.Part(), rollbacks.Part()}, commits
}

// applyPush connects the Git host to the projects, which are composed after it.
func (s *Server) applyPush(
	ctx context.Context, r *control.Report, name cluster.ProjectName, commit pipeline.Source, approval string, begin func() error,
) error {
	return s.commits.ApplyPush(ctx, r, name, commit, approval, begin)
}
