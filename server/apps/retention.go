package apps

import (
	"context"
	"errors"
	"time"

	"paas/server/control"
	"paas/server/deploy"
	"paas/server/githost"
	"paas/wait"
)

// keeper drops what the state does not name any more, on every server: git
// repositories and logs. It looks at the newest state only, so it repairs what a
// crash left.
type keeper struct {
	*control.Plane
	deployer *deploy.Deployer
	git      *githost.Host
}

// Run drops until ctx ends. It begins when the state is as new as what lies on the
// disk: an older one does not name what came after it.
func (k *keeper) Run(ctx context.Context) error {
	select {
	case <-k.CaughtUp():
	case <-ctx.Done():
		return nil
	}
	for {
		st := k.Store.State()
		delay := time.Hour
		if err := k.sweep(ctx); err != nil && ctx.Err() == nil {
			k.Log.Warn("what destroyed apps left was not removed", "err", err)
			delay = time.Minute
		}
		if k.AwaitChange(ctx, st, delay) != nil || wait.Sleep(ctx, deploy.RetainPause) != nil {
			return nil
		}
	}
}

// trim drops what can be made again, or is of little use, for a disk that fills:
// images that nothing names, unfinished uploads, sources that a build left, and the
// text of old builds' logs. Volumes are never touched.
func (k *keeper) trim(ctx context.Context) error {
	return errors.Join(k.sweep(ctx), k.deployer.Trim(ctx))
}

// sweep removes repositories and logs of what is gone.
func (k *keeper) sweep(ctx context.Context) error {
	return errors.Join(k.git.Sweep(), k.deployer.SweepLogs())
}
