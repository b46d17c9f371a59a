package scheduler

import (
	"cmp"
	"time"

	"paas/cluster"
)

const (
	// hangPatience is the time from a router's report to the restart. The report takes as long as a request may. Both
	// together allow for a second request that this router does not see.
	hangPatience = 30 * time.Second
	// hangPause is the least time between two restarts of a replica. It grows fourfold up to maxHangPause, because a hang
	// that returns probably has its cause outside of the replica.
	hangPause    = 5 * time.Minute
	maxHangPause = 6 * time.Hour
	// hangMemory is the time without a hang after which the next one counts as the first.
	hangMemory = 30 * time.Minute
)

// HangFacts is what is known about a replica, apart from its allocation.
type HangFacts struct {
	// Reported is set if a router lists it in RouterStatus.Hung.
	Reported bool
	// Check is the kind of its health check.
	Check cluster.CheckKind
	// NodeLevel is the feature level of its node.
	NodeLevel int
	// Database is a linked database or app that is down, or "".
	Database cluster.AppName
}

// NextHang returns the Hang that a should have at now. A hung replica is restarted in place, which needs no room and works
// with volumes. Nothing is lost by stopping it first, because it serves no one.
func NextHang(a *cluster.Allocation, f HangFacts, now time.Time) cluster.Hang {
	h := *cmp.Or(a.Hang, &cluster.Hang{})
	responds := f.Check == cluster.CheckHTTP && a.Routed()
	switch {
	case h.Restart && (!a.Hung() || a.Observed.State == cluster.AllocationBackoff):
		return cluster.Hang{Restarts: h.Restarts + 1, RestartedAt: now}
	case h.Restart && now.Sub(h.RestartAt) < hangPatience: // routers see the container end before its agent reports that
		return h
	case !f.Reported || responds || !a.Routed() && !a.Doubtful():
		return cluster.Hang{Restarts: h.Restarts, RestartedAt: h.RestartedAt}
	case !a.Hung():
		if h = (cluster.Hang{Restarts: h.Restarts, RestartedAt: h.RestartedAt}); now.Sub(h.RestartedAt).Abs() > hangMemory {
			h.Restarts = 0
		}
		h.Container, h.Since = a.Observed.ContainerID, now
	}
	h.Database = f.Database
	switch {
	case f.Database != "" || f.Check == cluster.CheckNone || f.NodeLevel < cluster.LevelHangs:
		h.Restart, h.RestartAt = false, time.Time{}
	case h.RestartAt.IsZero():
		h.RestartAt = now.Add(hangPatience)
		if h.Restarts > 0 {
			h.RestartAt = cluster.Later(h.RestartAt, h.RestartedAt.Add(min(hangPause<<(2*min(h.Restarts-1, 4)), maxHangPause)))
		}
	case !h.Restart && !now.Before(h.RestartAt):
		h.Restart, h.RestartAt = true, now
	}
	return h
}
