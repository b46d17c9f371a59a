package apps

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"paas/api"
	"paas/cluster"
)

func TestCrashLoopsAreReported(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, c := range []struct {
		name    string
		desired cluster.DesiredState
		o       cluster.Observation
		want    []string
	}{
		{"waits after its third end", cluster.DesiredRun,
			cluster.Observation{State: cluster.AllocationBackoff, Restarts: 3, ExitCode: 3},
			[]string{"web.1 keeps crashing: it has exited 3 times, most recently with exit code 3"}},
		{"is up for a moment", cluster.DesiredRun,
			cluster.Observation{State: cluster.AllocationHealthy, Restarts: 5, OOM: true, ExitCode: 137,
				StartedAt: now.Add(-time.Minute)},
			[]string{"web.1 keeps crashing: it has exited 5 times, most recently out of memory"}},
		{"has come to rest", cluster.DesiredRun,
			cluster.Observation{State: cluster.AllocationHealthy, Restarts: 5, StartedAt: now.Add(-time.Hour)}, nil},
		{"ended twice", cluster.DesiredRun, cluster.Observation{State: cluster.AllocationBackoff, Restarts: 2, ExitCode: 1}, nil},
		{"is leaving", cluster.DesiredStop, cluster.Observation{State: cluster.AllocationBackoff, Restarts: 9}, nil},
	} {
		list := &api.ProcessList{Allocations: []api.AllocationInfo{{Instance: "web.1",
			Allocation: cluster.Allocation{Desired: c.desired, Observed: c.o}}}}
		if d := cmp.Diff(c.want, Crashing(list, now)); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}
}

func TestLastCrashIsShownForAnHour(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for want, o := range map[string]cluster.Observation{
		"exited with code 3, restarted 12m ago": {State: cluster.AllocationHealthy, Restarts: 1, ExitCode: 3,
			StartedAt: now.Add(-12 * time.Minute)},
		"ran out of memory, restarted 59m ago": {State: cluster.AllocationHealthy, Restarts: 4, ExitCode: 137,
			OOM: true, StartedAt: now.Add(-59 * time.Minute)},
		"": {State: cluster.AllocationHealthy, Restarts: 1, ExitCode: 3, StartedAt: now.Add(-time.Hour)},
	} {
		if got := LastCrash(&o, now); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got := LastCrash(&cluster.Observation{State: cluster.AllocationHealthy, StartedAt: now}, now); got != "" {
		t.Errorf("one that never ended: %q", got)
	}
}
