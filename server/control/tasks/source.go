package tasks

import (
	"cmp"
	"context"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/logline"
)

// sourceWait limits how long followSource waits for a deployment to start.
const sourceWait = 5 * time.Minute

// followSource resumes an app's new Git source, and reports the deployment that the leader then starts.
func (s *step) followSource(ctx context.Context) error {
	if _, err := s.services.Sources.UpdateSource(ctx, s.app, api.SourceUpdate{}); err != nil {
		return err
	}
	s.report.Step("Fetching the repository")
	var shown cluster.BuildID
	for idle := time.Now(); time.Since(idle) < sourceWait; {
		st, app, err := s.FindApp(ctx, s.app)
		if err != nil {
			return err
		}
		for _, res := range s.deployments(st) {
			if res.Build != shown {
				err := s.services.Builds.BuildLog(ctx, s.app, res.Build, &logline.Writer{Line: s.report.Line})
				if err != nil {
					s.report.Warn("the build log is unavailable")
				}
				shown, idle = res.Build, time.Now()
			}
			if res.Deployment != "" {
				return s.services.Deploys.WatchDeployment(ctx, s.app, res.Deployment, s.report.Send)
			}
		}
		failed := cluster.Errorf(cluster.KindBuildFailed, "source", "app %s was not deployed", s.app)
		if app.Source == nil {
			return failed.Because("its source was removed")
		}
		switch c := cmp.Or(app.Source.Last, &cluster.SourceCommit{}); c.State {
		case cluster.CommitFailed, cluster.CommitSkipped, cluster.CommitBlocked:
			return failed.Because("%s", c.Reason)
		}
		if err := s.AwaitChange(ctx, st, time.Minute); err != nil {
			return err
		}
	}
	return cluster.Conflict("source", "the deployment of %s has not started", s.app).WithHint("see the app's Source page")
}
