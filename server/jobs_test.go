package server

import (
	"strings"

	"paas/cluster"
)

// playRun moves a run on: "exit CODE" ends at once, and any other command runs until it is stopped. The caller holds
// mu.
func (a *stubAgent) playRun(r *stubReplica) {
	command := r.a.Run.Command
	if command == nil {
		command = r.a.Process.Command
	}
	code, exits := strings.CutPrefix(strings.Join(command, " "), "exit ")
	switch {
	case r.obs.State.Terminal():
	case r.a.Desired == cluster.DesiredStop:
		r.obs = cluster.Observation{State: cluster.AllocationStopped, Result: cluster.RunStopped, Reason: "was stopped"}
	case exits && code == "0":
		r.obs = cluster.Observation{State: cluster.AllocationStopped, Result: cluster.RunSucceeded, Reason: "exited with code 0"}
	case exits:
		r.obs = cluster.Observation{State: cluster.AllocationFailed, Result: cluster.RunFailed, Reason: "exited with code " + code}
	default:
		r.obs = cluster.Observation{State: cluster.AllocationHealthy}
	}
}
