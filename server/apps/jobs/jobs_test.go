package jobs

import (
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
)

func TestMetricsAndProblemsOfAJob(t *testing.T) {
	noon := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	now := noon.Add(20 * time.Minute)
	process := cluster.Process{Job: &cluster.Job{Cron: "@hourly", Timezone: "UTC"}}
	ended := func(all ...cluster.RunStatus) (job cluster.JobState) {
		for _, status := range all {
			job = job.Record(cluster.RunResult{Status: status})
		}
		job.LastDue = noon
		return job
	}
	for name, c := range map[string]struct {
		state        cluster.JobState
		pending      bool
		failed, late float64
		problem      string
	}{
		"on time":                 {state: ended(cluster.RunFailed, cluster.RunSucceeded)},
		"failed, then skipped":    {state: ended(cluster.RunTimedOut, cluster.RunSkipped), failed: 1},
		"stopped by a user":       {state: ended(cluster.RunStopped)},
		"no node":                 {state: cluster.JobState{LastDue: noon.Add(-2 * time.Hour)}, late: 4800, problem: "no nodes"},
		"skipped":                 {state: cluster.JobState{LastDue: noon, SkippedSince: noon}, late: 1200},
		"its node starts nothing": {state: ended(), pending: true, late: 1200},
	} {
		d := (&cluster.State{}).Draft(1)
		app := cluster.App{Name: "blog", Current: 1, Jobs: map[cluster.ProcessType]cluster.JobState{"tick": c.state}}
		d.PutApp(app)
		d.PutRelease(cluster.Release{App: "blog", Version: 1, Processes: map[cluster.ProcessType]cluster.Process{"tick": process}})
		if c.pending {
			d.PutAllocation(cluster.Allocation{ID: "a-1", App: "blog", Type: "tick", Run: &cluster.Run{Due: noon}})
		}
		var want metric.SampleSet
		want.Add(metric.JobFailed, c.failed)
		want.Add(metric.JobLate, c.late)
		if got := samples(d.State(), now); len(got) != 1 || !slices.Equal(got[0].Values[:2], want.Values) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
		info := describe(d.State(), &app, "tick", process, now)
		if !strings.Contains(info.Problem, c.problem) || (info.Problem == "") != (c.problem == "") || !info.Next.Equal(noon.Add(time.Hour)) {
			t.Errorf("%s: got %+v", name, info)
		}
		app.Stopped = []cluster.ProcessType{"tick"}
		d.PutApp(app)
		if len(samples(d.State(), now)) != 0 {
			t.Errorf("%s: a stopped job has metrics", name)
		}
	}
}

func TestOnlyActiveRunsReportADownNode(t *testing.T) {
	d := (&cluster.State{}).Draft(1)
	d.PutNode(cluster.Node{ID: "up", State: cluster.NodeUp})
	d.PutNode(cluster.Node{ID: "down", State: cluster.NodeDown})
	st := d.State()
	for _, c := range []struct {
		node   cluster.NodeID
		status cluster.RunStatus
		want   bool
	}{
		{"up", cluster.RunRunning, false},
		{"down", cluster.RunPending, true},
		{"down", cluster.RunRunning, true},
		{"down", cluster.RunSucceeded, false},
	} {
		if got := jobRun(st, cluster.RunResult{Node: c.node, Status: c.status}).NodeDown; got != c.want {
			t.Errorf("%s on node %s: NodeDown = %t, want %t", c.status, c.node, got, c.want)
		}
	}
}
