package deploy

import (
	"errors"
	"testing"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
)

func TestARebuildWhoseRolloutContinuesHasNotFailed(t *testing.T) {
	begun := &api.DeployResult{Release: 3, Deployment: "d-9"}
	timedOut := display.TimedOut(time.Minute, "the deployment continues", "")
	for name, c := range map[string]struct {
		begun *api.DeployResult
		err   error
		want  string
	}{
		"a timeout in the rollout":    {begun, timedOut, "begun"},
		"an interrupt in the rollout": {begun, display.Interrupted("the deployment continues", ""), "begun"},
		"a timeout in the build":      {nil, timedOut, "failed"},
		"a failed rollout":            {begun, errors.New("web.1 has crashed"), "failed"},
	} {
		got := rebuildResultOf(&Rollout{Invocation: &command.Invocation{}, Begun: c.begun}, false, c.err)
		if got.State != c.want || got.Error == nil {
			t.Errorf("%s: got %+v, want %s with the error", name, got, c.want)
		}
	}
}
