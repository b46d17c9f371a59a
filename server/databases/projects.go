package databases

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

// DraftService checks a new service without creating it. It returns the commands that would record and release it, the
// latter without an image.
func (s *Manager) DraftService(ctx context.Context, in api.CreateService) (command.CreateService, command.CreateRelease, error) {
	create, l, err := s.describeService(ctx, in, nil)
	release := command.CreateRelease{By: create.By, App: in.Name, Description: l.Description}
	if err == nil {
		release.Processes, release.Rollout = l.recipe.Release(l.service, l.plan)
	}
	return create, release, err
}

// LinkURL returns the URL of an app or a database at host, and its usual variable.
func (s *Manager) LinkURL(st *cluster.State, to *cluster.App, host cluster.Hostname) (string, cluster.Redacted, error) {
	if to.Service == nil {
		return cluster.URLVariable(to.Name), cluster.Redacted("http://" + host), nil
	}
	return linkService{s.Deployer, s.scripts}.urlOf(st, to, host)
}
