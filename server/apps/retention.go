package apps

import (
	"context"
	"errors"
	"time"

	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/git/githost"
)

// sweeper removes the git repositories and logs that the state no longer refers to. It runs on every server and reads
// only the newest state, so it also cleans up after a crash.
type sweeper struct {
	*control.Plane
	deployer *deploy.Deployer
	git      *githost.Host
}

// Run removes files until ctx ends. It first waits until the server has caught up, because an older state does not
// refer to newer files.
func (k *sweeper) Run(ctx context.Context) error {
	if !wait.For(ctx, k.CaughtUp()) {
		return nil
	}
	for {
		st := k.Store.State()
		delay := time.Hour
		if err := k.sweep(ctx); err != nil && ctx.Err() == nil {
			k.Log.Warn("failed to remove the data of destroyed apps", "err", err)
			delay = time.Minute
		}
		if k.AwaitChange(ctx, st, delay) != nil || wait.Sleep(ctx, deploy.RetainPause) != nil {
			return nil
		}
	}
}

// trim frees disk space: it removes unused images, unfinished uploads, leftover sources and the text of old build logs.
// It never touches volumes.
func (k *sweeper) trim(ctx context.Context) error {
	return errors.Join(k.sweep(ctx), k.deployer.Trim(ctx))
}

// sweep removes the repositories and logs of destroyed apps and forgotten builds.
func (k *sweeper) sweep(ctx context.Context) error {
	return errors.Join(k.git.Sweep(), k.deployer.SweepLogs())
}
