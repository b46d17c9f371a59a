package scheduler

import (
	"slices"

	"paas/cluster"
)

// rollBackCrashed rolls back a release that crashes during its trial, and reports whether it did. As after convict, the
// next pass has another target release.
func (p *pass) rollBackCrashed(v *appView) bool {
	if v.rolling != nil || v.target == nil {
		return false // a deployment that is rolling replaces it anyway
	}
	r := v.unstableReplica()
	if r == nil {
		return false
	}
	x := p.state.OnTrial(v.app, p.now)
	if x == nil {
		return false
	}
	p.plan.Relapses = append(p.plan.Relapses,
		cluster.DeploymentUpdate{ID: x.ID, State: cluster.DeploymentFailed, Failure: p.failure(r, cluster.CodeRelapsed)})
	return true
}

// unstableReplica returns a replica that shows that the target release is unstable: it crashed twice, or once while no
// other replica of its type serves. Failing health checks do not count, because they may fail on a dependency that the
// previous release shares.
func (v *appView) unstableReplica() *replica {
	for _, g := range v.groups {
		if !v.target.DecidesTrial(g.typ) {
			continue
		}
		serves := slices.ContainsFunc(g.replicas, func(r *replica) bool { return r.running() && r.healthy() && !r.lost() })
		for _, r := range g.replicas {
			o := &r.a.Observed
			if !r.fresh || !r.running() || r.lost() || g.slot(r) == nil || o.StartedAt.IsZero() || r.a.Completed() {
				continue
			}
			if o.Restarts > 1 || o.Restarts > 0 && !serves || r.a.Finished() {
				return r
			}
		}
	}
	return nil
}
