package failover

import "paas/cluster"

// unconfirmed keeps the primary that the members had last, after a restore of the cluster's state. It waits for a
// silent member, which may have the newest order.
func (v View) unconfirmed() Step {
	if !v.Is(v.Primary, Recalled) || !v.Is(v.Standby, Recalled) {
		return Step{}
	}
	p, s := v.Primary.Status, v.Standby.Status
	step := Step{Phase: cluster.PairAlone, After: v.NewestOrder(),
		Why: "the databases keep their roles after the cluster's restore"}
	switch {
	case s.Order == 0 && p.Order > 0 && p.leadsBy() == 0: // the last primary has lost its data: a user decides
		return Step{}
	case s.claim() > p.claim():
		step.Phase = cluster.PairPromoting
		step.Why = "the standby took over after the cluster's backup was taken, so it remains the primary"
	}
	return step
}

// leadsBy returns the version of the recalled order if that made the member a primary, and 0 otherwise.
func (s Status) leadsBy() int64 {
	if s.Role == Free || s.Role == Leased {
		return s.Order
	}
	return 0
}

// claim ranks members by their right to be the primary: the newest order to lead wins. If neither has one, a
// handover was interrupted, and the member that was stopped has all data.
func (s Status) claim() int64 {
	if s.Role == Follow || s.Role == Detach {
		return -1
	}
	return s.leadsBy()
}

// NewestOrder returns the highest version that a member has recalled.
func (v View) NewestOrder() int64 { return max(v.Primary.Status.Order, v.Standby.Status.Order) }
