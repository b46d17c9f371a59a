package upstream

import (
	"sync/atomic"
	"time"

	"paas/cluster"
)

// Stats counts the responses of one release, to compare a canary with the release before it.
type Stats struct {
	warm             time.Time
	requests, failed atomic.Uint64
	latencies        [len(cluster.Latencies{})]atomic.Uint64
}

// SetWarm makes Observe ignore requests that began before t. It must be called before s is shared.
func (s *Stats) SetWarm(t time.Time) { s.warm = t }

// Count counts a finished request.
func (s *Stats) Count(failed bool) {
	s.requests.Add(1)
	if failed {
		s.failed.Add(1)
	}
}

// Observe records the latency of a request that began at start.
func (s *Stats) Observe(start time.Time, latency time.Duration) {
	if !start.Before(s.warm) {
		s.latencies[cluster.LatencyBucket(latency)].Add(1)
	}
}

// Snapshot returns the current counts.
func (s *Stats) Snapshot() cluster.ResponseStats {
	a := cluster.ResponseStats{Failed: s.failed.Load(), Requests: s.requests.Load()} // never more failed ones than requests
	for i := range s.latencies {
		a.Latencies[i] = s.latencies[i].Load()
	}
	return a
}
