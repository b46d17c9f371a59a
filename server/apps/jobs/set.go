package jobs

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// Releaser proposes a command that makes a release, after the deploys that are ahead of it.
type Releaser interface {
	Change(ctx context.Context, name cluster.AppName, what string,
		decide func(*cluster.State, *cluster.App) (command.Command, error)) (*api.DeployResult, error)
}

func (s *Service) SetJob(ctx context.Context, app cluster.AppName, name cluster.ProcessType, in api.SetJob) (*api.DeployResult, error) {
	return s.change(ctx, app, api.JobChange{Name: name, Set: &in})
}

func (s *Service) RemoveJob(ctx context.Context, app cluster.AppName, name cluster.ProcessType) (*api.DeployResult, error) {
	return s.change(ctx, app, api.JobChange{Name: name})
}

func (s *Service) change(ctx context.Context, app cluster.AppName, in api.JobChange) (*api.DeployResult, error) {
	c, err := releaseplan.JobCommand(app, in)
	if err != nil {
		return nil, err
	}
	return s.releaser.Change(ctx, app, "a change of job "+string(in.Name), func(*cluster.State, *cluster.App) (command.Command, error) {
		c.By = s.By(ctx)
		return c, nil
	})
}
