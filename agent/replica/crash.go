package replica

import (
	"time"

	"paas/cluster"
)

// crashShownFor is how long a recovered replica reports its last crash.
const crashShownFor = time.Hour

// crash is an exit that the replica itself caused. The zero value is none.
type crash struct {
	reason string
	at     time.Time
}

// note returns the reason for a replica that has recovered from c, or "" after crashShownFor.
func (c crash) note(now time.Time) string {
	if c.reason == "" || now.Sub(c.at) >= crashShownFor {
		return ""
	}
	return c.reason
}

// expiry returns a timer that fires when a healthy replica stops reporting c.
func (c crash) expiry(p phase) *time.Timer {
	if c.reason != "" && p == phaseHealthy {
		return time.NewTimer(time.Until(c.at.Add(crashShownFor)))
	}
	t := time.NewTimer(time.Hour)
	t.Stop()
	return t
}

// lastCrash recovers a crash after the agent has restarted. A healthy replica has no other reason, and its container
// started right after the crash.
func lastCrash(o cluster.Observation) crash {
	if o.State != cluster.AllocationHealthy {
		return crash{}
	}
	return crash{reason: o.Reason, at: o.StartedAt}
}
