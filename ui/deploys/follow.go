package deploys

import (
	"cmp"
	"context"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/ui/web"
	"paas/wait"
)

const (
	// sourcePoll is the interval at which FollowSource reads the state of a source.
	sourcePoll = 300 * time.Millisecond
	// sourceWait limits how long it waits for a deploy to start.
	sourceWait = 5 * time.Minute
)

// FollowSource reports the deploy that the leader starts for an app's new Git source, and returns its error.
func FollowSource(ctx context.Context, v *web.Visit, name cluster.AppName, report func(api.Progress)) error {
	seen := map[string]bool{}
	res := &api.DeployResult{App: name}
	for idle := time.Now(); time.Since(idle) < sourceWait; {
		a, err := v.API.App(ctx, name)
		if err != nil {
			return err
		}
		if b := a.Build; b != nil && !seen[string(b.ID)] {
			seen[string(b.ID)], res.Build = true, b.ID
			lines := &logline.Writer{Line: func(text string) { report(api.Progress{Kind: api.ProgressLine, Text: text}) }}
			if err := v.API.BuildLog(ctx, name, b.ID, lines); web.IgnoreNotFound(err) != nil {
				return err
			}
			idle = time.Now()
		}
		if d := cmp.Or(a.Deployment, a.Last); d != nil && !seen[string(d.ID)] {
			seen[string(d.ID)] = true
			if err := v.API.WatchDeployment(ctx, name, d.ID, report); err != nil {
				return err
			}
			idle = time.Now()
		}
		if a.Source == nil {
			return cluster.Conflict("source", "app %s was not deployed", name).Because("its source was removed")
		}
		switch c := cmp.Or(a.Source.Last, &cluster.SourceCommit{}); c.State {
		case cluster.CommitDeployed:
			return nil
		case cluster.CommitFailed, cluster.CommitSkipped, cluster.CommitBlocked:
			report(api.Progress{Kind: api.ProgressFailed, Result: res})
			return cluster.Errorf(cluster.KindBuildFailed, "source", "app %s was not deployed", name).Because("%s", c.Reason).
				WithHint("push a fix, or change the app's config and redeploy")
		}
		if err := wait.Sleep(ctx, sourcePoll); err != nil {
			return err
		}
	}
	return cluster.Conflict("source", "the deploy of %s has not started", name).WithHint("see the app's Source page")
}
