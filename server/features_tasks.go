package server

import (
	"context"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/auth"
	"paas/server/control"
	"paas/server/control/tasks"
	"paas/server/deploy/pipeline"
)

func (s *Server) assembleTasks(sessions *mesh.SessionServer, uploads tasks.Uploads) {
	s.tasks = tasks.New(s.Plane, tasks.Config{Actor: auth.ActorOf, Uploads: uploads,
		Connected: func(id cluster.NodeID) bool { _, err := sessions.Node(id); return err == nil }})
}

// Operations returns the names of the operations that tasks can run.
func (s *Server) Operations() []string { return s.tasks.Operations() }

// withTasks returns the services of the routes, in which restores, copies, promotions and rehearsals are tasks. Features
// call each other without them, because a task within a task would wait for its own locks.
func withTasks(all api.Services, perform control.PerformFunc) api.Services {
	all.Backups = backupRoutes{all.Backups, perform}
	all.Databases = databaseRoutes{all.Databases, perform}
	all.Releases = releaseRoutes{all.Releases, perform}
	all.Deploys = deployRoutes{all.Deploys, perform}
	all.ImageArchives = archiveRoutes{all.ImageArchives, perform}
	all.Sources = sourceRoutes{all.Sources, perform}
	return all
}

type backupRoutes struct {
	api.BackupService
	perform control.PerformFunc
}

func (s backupRoutes) CopyVolume(
	ctx context.Context, app cluster.AppName, volume cluster.VolumeName, in api.CopyVolume, send func(api.Progress),
) (*api.DeployResult, error) {
	return s.perform(ctx, control.Step{TaskStep: api.TaskStep{App: app, Volume: volume, Copy: &in}}, nil, send)
}

type databaseRoutes struct {
	api.DatabaseService
	perform control.PerformFunc
}

func (s databaseRoutes) CreateService(
	ctx context.Context, in api.CreateService, send func(api.Progress),
) (*api.DeployResult, error) {
	if in.From == "" {
		return s.DatabaseService.CreateService(ctx, in, send)
	}
	return s.perform(ctx, control.Step{TaskStep: api.TaskStep{Database: &in}}, nil, send)
}

type releaseRoutes struct {
	api.ReleaseService
	perform control.PerformFunc
}

func (s releaseRoutes) Promote(
	ctx context.Context, app cluster.AppName, in api.Promote, send func(api.Progress),
) (*api.DeployResult, error) {
	return s.perform(ctx, control.Step{TaskStep: api.TaskStep{App: app, Promote: &in}}, nil, send)
}

type deployRoutes struct {
	api.DeployService
	perform control.PerformFunc
}

func (s deployRoutes) DeployImage(
	ctx context.Context, app cluster.AppName, in api.DeployImage, send func(api.Progress),
) (*api.DeployResult, error) {
	if in.Rehearse == "" {
		return s.DeployService.DeployImage(ctx, app, in, send)
	}
	return s.perform(ctx, control.Step{TaskStep: api.TaskStep{App: app, Image: &in}}, nil, send)
}

func (s deployRoutes) DeploySource(
	ctx context.Context, app cluster.AppName, in api.DeploySource, send func(api.Progress),
) (*api.DeployResult, error) {
	if in.Rehearse == "" {
		return s.DeployService.DeploySource(ctx, app, in, send)
	}
	step, upload := pipeline.UploadRehearsal{Source: &in}.Step(app, in.Rehearse, in.Archive)
	return s.perform(ctx, step, upload, send)
}

type archiveRoutes struct {
	api.ImageArchiveService
	perform control.PerformFunc
}

func (s archiveRoutes) DeployArchive(
	ctx context.Context, app cluster.AppName, in api.DeployArchive, send func(api.Progress),
) (*api.DeployResult, error) {
	if in.Rehearse == "" {
		return s.ImageArchiveService.DeployArchive(ctx, app, in, send)
	}
	step, upload := pipeline.UploadRehearsal{Image: &in}.Step(app, in.Rehearse, in.Archive)
	return s.perform(ctx, step, upload, send)
}

type sourceRoutes struct {
	api.SourceService
	perform control.PerformFunc
}

func (s sourceRoutes) DeployGit(
	ctx context.Context, app cluster.AppName, in api.DeployGit, send func(api.Progress),
) (*api.DeployResult, error) {
	if in.Rehearse == "" {
		return s.SourceService.DeployGit(ctx, app, in, send)
	}
	return s.perform(ctx, control.Step{TaskStep: api.TaskStep{App: app, Git: &in}}, nil, send)
}
