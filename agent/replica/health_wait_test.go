package replica

import (
	"syscall"
	"testing"
	"time"

	"paas/cluster"
)

func TestOnlyAClosedPortOfAStartingReplicaIsCheckedMoreOften(t *testing.T) {
	refused := plainDialError(syscall.ECONNREFUSED, "192.0.2.1:80")
	for _, c := range []struct {
		phase       phase
		last        error
		since, want time.Duration
	}{
		{phaseStarting, refused, 0, bootDialFirst},
		{phaseStarting, refused, 5 * time.Second, 100 * time.Millisecond},
		{phaseStarting, refused, time.Hour, bootCheckLimit},
		{phaseStarting, &statusError{"/", 503}, 5 * time.Second, time.Second},
		{phaseHealthy, refused, 0, cluster.DefaultCheckInterval},
	} {
		if got := (&replica{phase: c.phase}).nextWait(cluster.Check{}, c.since, c.last); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
