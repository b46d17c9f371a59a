package deploy

import (
	"cmp"
	"context"
	"fmt"

	"paas/cluster"
	"paas/store/command"
)

// findImage refuses a rollback to a release whose image no server has, as after a restore. The rollout would fail
// later.
func (s *releaseService) findImage(ctx context.Context, c command.Rollback) error {
	st := s.Store.State()
	rel, err := c.Target(st)
	if err != nil || rel.Image.Repository == "" {
		return nil //nolint:nilerr // the change itself says why it is refused
	}
	if cluster.KindOf(s.deployer.images.Ensure(ctx, rel.Image)) != cluster.KindNotFound {
		return nil // an unreachable server may have it
	}
	hint := "deploy its source again: paas deploy -a " + string(c.App)
	if app, err := st.App(c.App); err == nil && rel.Commit != "" {
		hint = fmt.Sprintf("rebuild it from its commit: git push --force paas %.12s:%s", rel.Commit, cmp.Or(app.DeployBranch, "main"))
	}
	return cluster.Conflict("image_lost", "cannot roll back to %s of app %s", rel.Version, c.App).
		Because("no server has its image: backups include only the images of current releases").WithHint(hint)
}
