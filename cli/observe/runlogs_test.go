package observe

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/logline"
)

func TestLogsAreAwaitedOnlyForRecentRuns(t *testing.T) {
	now := time.Now()
	ended := func(ago time.Duration) *api.JobRun {
		return &api.JobRun{RunResult: cluster.RunResult{RecordedAt: now.Add(-ago)}}
	}
	jobs := []api.JobInfo{{Name: "old", Last: ended(time.Minute)}, {Name: "fresh", Last: ended(time.Second)},
		{Name: "busy", Active: []api.JobRun{{}}}, {Name: "never"}}
	for instance, want := range map[string]bool{"": true, "fresh.1": true, "busy.2": true, "old.1": false, "never.1": false, "web.1": false} {
		if got := ranRecently(jobs, logline.Search{Instance: instance}, now); got != want {
			t.Errorf("%q: got %t", instance, got)
		}
	}
}
