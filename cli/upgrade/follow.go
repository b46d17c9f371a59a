package upgrade

import (
	"context"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
)

const (
	pollInterval = 500 * time.Millisecond
	// outageTime is how long the API may be unavailable: the only server of a cluster may try a binary that hangs.
	outageTime = cluster.NodeUpgradeTime + time.Minute
)

// follow prints the changes of an upgrade until it ends, unless --detach is set.
func follow(ctx context.Context, in *command.Invocation, s *api.UpgradeStatus) error {
	var shown *api.UpgradeStatus
	for heard := time.Now(); s.Active() && !in.Bool("detach"); {
		printChanges(in.Out, shown, s)
		shown = s
		if wait.Sleep(ctx, pollInterval) != nil {
			return display.Interrupted("the upgrade continues in the cluster",
				"follow it: paas cluster upgrade --status\nor stop it: paas cluster upgrade --cancel")
		}
		next, err := in.Client.ClusterUpgrade(ctx)
		if err == nil && in.StaleReason == nil {
			s, heard = next, time.Now()
			continue
		}
		if err == nil { // no leader
			err, in.StaleReason = in.StaleReason, nil
		}
		if ctx.Err() == nil && (cluster.KindOf(err) != cluster.KindUnavailable || time.Since(heard) > outageTime) {
			return display.AsError(err).WithHint("the upgrade may still be running: paas cluster upgrade --status")
		}
	}
	if shown != nil {
		printChanges(in.Out, shown, s)
	}
	return conclude(in, s)
}

func printChanges(o *display.Output, old, now *api.UpgradeStatus) {
	for _, line := range changes(old, now) {
		o.Notef("  %s\n", format.OneLine(line))
	}
}

// changes describes what has happened between two statuses. old may be nil.
func changes(old, now *api.UpgradeStatus) (lines []string) {
	if old == nil {
		old = &api.UpgradeStatus{}
	}
	if now.Phase == cluster.RollingPreparing && old.Phase != now.Phase {
		lines = append(lines, "backing up the state, and verifying "+now.Version+" on all nodes …")
	}
	before := map[cluster.NodeID]string{}
	for _, n := range old.Nodes {
		before[n.ID] = n.State
	}
	var started []string
	for _, n := range now.Nodes {
		switch was := before[n.ID]; {
		case n.State == was:
		case n.State == api.NodeUpgradeRestarting:
			started = append(started, "restarting "+roleOf(n)+" "+n.Name+" in zone "+n.Zone+" …")
		case n.State == api.NodeUpgradeDone && was != "":
			lines = append(lines, n.Name+" runs "+n.Version)
		}
	}
	lines = append(lines, started...)
	if now.Waiting != "" && now.Waiting != old.Waiting {
		lines = append(lines, "waiting, because "+now.Waiting+" …")
	}
	if now.Cancelling && !old.Cancelling {
		lines = append(lines, "cancelled; waiting for the nodes that are restarting …")
	}
	return lines
}
