package failover

import "paas/cluster"

// TakeOver returns the phase that starts a failover which a user has asked for. From PairEnding that is PairAlone:
// the caller takes that step and asks again.
func TakeOver(name cluster.AppName, p *cluster.Pair, acceptLoss bool) (cluster.PairPhase, error) {
	switch {
	case p.Phase == cluster.PairInSync:
		return cluster.PairSwitching, nil
	case !acceptLoss:
		return "", cluster.Conflict("standby", "the standby of %s did not take over", name).
			Because("it is not in sync and may be missing commits").
			WithFixes(cluster.NewFix("check since when", "paas events -a %s", name),
				cluster.NewFix("wait for it, or power off the primary's node and accept the loss", "paas databases fail-over %s --accept-loss", name))
	case p.Phase == cluster.PairPromoting, p.Phase == cluster.PairUnconfirmed: // the standby may be a stopped former primary
		return cluster.PairPromoting, nil
	case p.Phase == cluster.PairEnding:
		return cluster.PairAlone, nil
	}
	return cluster.PairFencing, nil
}

// MayRemove refuses to remove a standby that may be the only working copy, unless the user accepts that.
func MayRemove(name cluster.AppName, p *cluster.Pair, primaryRuns, acceptLoss bool) error {
	refused := cluster.Conflict("standby", "the standby of %s was not removed", name)
	switch {
	case p.Phase.ChangesPrimary():
		return refused.Because("a failover is in progress").
			WithFixes(cluster.NewFix("wait for it", "paas databases info %s", name),
				cluster.NewFix("if the new primary is lost, start its node, or fail back", "paas databases fail-over %s --accept-loss", name))
	case !primaryRuns && !acceptLoss:
		return refused.Because("the primary is not running, so the standby may be the only copy").
			WithFixes(cluster.NewFix("promote the standby first", "paas databases fail-over %s --accept-loss", name),
				cluster.NewFix("or stop it anyway", "paas databases standby %s off --accept-loss", name))
	}
	return nil
}
