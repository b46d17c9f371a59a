package databases

import (
	"context"

	"paas/api"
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
