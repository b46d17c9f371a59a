package releaseplan

import (
	"strings"
	"testing"

	"paas/builder"
	"paas/cluster"
)

func TestManualJobsOutliveDeploysUnlessTheSourceHasTheirName(t *testing.T) {
	job := &cluster.ManualJob{Command: []string{"bin/job"}, Job: cluster.Job{Cron: "@daily"}}
	made := &builder.Result{Processes: map[cluster.ProcessType]cluster.Process{
		"web":    {Port: 8080, MemoryBytes: 512 << 20, Metrics: "/metrics"},
		"report": {Command: []string{"bin/report"}}}}
	warnings := applyManualSettings(made, nil, map[cluster.ProcessType]cluster.ManualSettings{
		"cleanup": {Job: job}, "big": {Job: job, MemoryBytes: 1 << 30}, "report": {Job: job}})
	for name, memory := range map[cluster.ProcessType]int64{"cleanup": 512 << 20, "big": 1 << 30} {
		if p := made.Processes[name]; p.ManualJob() != job || p.Job.Cron != "@daily" || p.MemoryBytes != memory || p.Port != 0 || p.Metrics != "" {
			t.Errorf("%s is %+v", name, p)
		}
	}
	if p := made.Processes["report"]; p.Job != nil || p.Manual != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "report") {
		t.Errorf("report is %+v, with the warnings %q", p, warnings)
	}
}

func TestAManualJobHasTheSizeOfAResizedWebWhateverItsName(t *testing.T) {
	job := &cluster.ManualJob{Command: []string{"bin/job"}, Job: cluster.Job{Cron: "@daily"}}
	made := &builder.Result{Processes: map[cluster.ProcessType]cluster.Process{"web": {Port: 8080, MemoryBytes: 512 << 20}}}
	applyManualSettings(made, nil, map[cluster.ProcessType]cluster.ManualSettings{
		"nightly": {Job: job}, "web": {MemoryBytes: 256 << 20}, "yearly": {Job: job}})
	for name, p := range made.Processes {
		if p.MemoryBytes != 256<<20 {
			t.Errorf("%s has %d MiB", name, p.MemoryBytes>>20)
		}
	}
}
