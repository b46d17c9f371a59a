package deploys

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

func TestADeploymentThatFailedItsFirstRequestIsNotCalledLive(t *testing.T) {
	now, app := time.Now(), &api.AppInfo{}
	app.Current = 1
	d := &deploy{Rollout: &cluster.Deployment{Release: 1, State: cluster.DeploymentSucceeded, CreatedAt: now.Add(-time.Second),
		FinishedAt: now, Problem: "web.1 crashed on GET /"}}
	if got := deployPageOf(app, d, &api.ProcessList{}, now).Heading; got != "v1 is deployed, but web.1 crashed on GET /" {
		t.Errorf("the heading is %q", got)
	}
}
