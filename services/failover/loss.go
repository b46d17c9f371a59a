package failover

import "paas/cluster"

func (v View) promote(f cluster.Failover) Step {
	return Step{Phase: cluster.PairPromoting, Why: "promoting the standby; " + f.String(), Failover: &f}
}

// loss returns the known data loss if the standby takes over from a fenced primary.
func (v View) loss() cluster.Failover {
	p, s := v.Primary, v.Standby
	forced := v.Pair.Forced || !v.Pair.Seeded // a record from before cluster.LevelRecovery lacks Forced
	if v.Pair.Sync && !forced {
		return cluster.Failover{Lossless: true}
	}
	f := cluster.Failover{LastCommit: s.Status.LastCommit}
	if !forced { // otherwise the positions may be on different timelines
		f.LostBytes = max(0, p.Position-s.Position)
	}
	return f
}

// LostCommits returns the number of commits that the last failover lost, once the former primary has counted them.
// It reports false before that, and after the count is recorded.
func (v View) LostCommits() (n int64, ok bool) {
	f, s := v.Pair.Failover, v.Standby.Status
	return s.LostCommits, f != nil && f.Version > 0 && !f.Counted && v.Is(v.Standby, Standby) && s.Rejoined > f.Version
}
