package scheduler

import (
	"fmt"
	"time"

	"paas/cluster"
)

// RequestActivity describes the recent requests to an app.
type RequestActivity struct {
	// Waiting is set if a router is holding requests until there is a replica.
	Waiting bool
	// Last is the latest time at which a request may have been in flight.
	Last time.Time
}

// DecideSleep decides whether a web process that may scale to zero has 0 replicas or 1. decides is false if the process
// is awake, so that load decides, with a minimum of one replica.
func DecideSleep(policy cluster.Autoscale, current int, calls RequestActivity, now time.Time) (want int, why string, decides bool) {
	switch {
	case policy.Min > 0:
		return current, "", false
	case current == 0 && calls.Waiting:
		return 1, "a request arrived", true
	case current == 0:
		return 0, "scaled to zero until the next request", true
	case !calls.Waiting && now.Sub(calls.Last) >= policy.Idle:
		return 0, fmt.Sprintf("no requests for %v", policy.Idle), true
	}
	return current, "", false
}
