package failover

import (
	"time"

	"paas/cluster"
)

// leases are the lengths of a primary's lease. They use the same factors as Raft's timeouts.
var leases = [...]time.Duration{cluster.PairLease, 3 * cluster.PairLease, 10 * cluster.PairLease}

const (
	// alarmWindow is the time within which two slow renewals lengthen the lease. One alone may be a snapshot of
	// a virtual machine.
	alarmWindow = time.Minute
	// calmTime without a slow renewal shortens the lease by one step.
	calmTime = 5 * time.Minute
)

// NextLease returns the lease and the fence that the pair should have, and whether either differs from its record.
// The fence rises with the lease, and falls only after the primary has confirmed the shorter lease.
func (v View) NextLease() (lease, fence time.Duration, changed bool) {
	now := v.Pair.LeaseTime()
	lease, fence = now, v.Pair.FenceTime()
	if phase := v.Pair.Phase; phase != cluster.PairAlone && phase != cluster.PairJoining && phase != cluster.PairInSync {
		return lease, fence, false
	}
	if lease = v.wantedLease(); lease == now && v.Is(v.Primary, Primary) {
		fence = lease
	}
	fence = max(fence, lease)
	return lease, fence, lease != now || fence != v.Pair.FenceTime()
}

func (v View) wantedLease() time.Duration {
	now := v.Pair.LeaseTime()
	for i := len(leases) - 1; i > 0; i-- {
		slow := v.Primary.slow[i-1]
		switch {
		case time.Duration(v.RaftFactor)*cluster.PairLease >= leases[i], !v.past(alarmWindow, slow[1]):
			return leases[i]
		case now > leases[i], now == leases[i] && !v.past(calmTime, slow[0], v.Began):
			return leases[i]
		}
	}
	return leases[0]
}

// Scale stretches a timeout by the factor of a pair's lease.
func Scale(p *cluster.Pair, d time.Duration) time.Duration {
	return d * (p.FenceTime() / cluster.PairLease)
}
