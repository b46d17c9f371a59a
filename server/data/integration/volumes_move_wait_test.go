package integration

import (
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// moveAndRecord moves the volume data of blog to the node of other, and returns the warnings and the final message.
func moveAndRecord(h, other *servertest.Host) (output string, err error) {
	in := api.CopyVolume{Action: api.CopyMove, Name: "data-old", Node: string(other.Agent.Node.ID)}
	_, err = h.Client.CopyVolume(h.T.Context(), "blog", "data", in, func(p api.Progress) {
		if p.Kind == api.ProgressWarning || p.Kind == api.ProgressDone {
			output += p.Text + "\n"
		}
	})
	return output, err
}

func TestAMoveEndsWhenTheAppServesAgainOrNamesWhatIsPending(t *testing.T) {
	for _, starts := range []bool{true, false} {
		servertest.RunInBubble(t, map[bool]string{true: "slow", false: "stuck"}[starts], func(t *testing.T) {
			h, _, other := servertest.WithTwoNodes(t, "web: ok\n")
			h.Agent.OpenGate("gate") // but not on the other node
			h.MustDeploy("blog", servertest.Procfile("web: boot gate\n"))
			if starts {
				defer time.AfterFunc(time.Minute, func() { other.Agent.OpenGate("gate") }).Stop()
			}
			output, err := moveAndRecord(h, other)
			h.Must(err)
			servertest.WantText(t, output, "volume data is now on")
			replica := h.Server.Store.State().Member("blog", "web")
			serves := replica != nil && replica.Observed.State == cluster.AllocationHealthy
			if serves != starts || strings.Contains(output, "does not serve yet") == starts {
				t.Errorf("the move ended with the replica %+v: %s", replica, output)
			}
		})
	}
}
