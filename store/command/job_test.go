package command

import (
	"testing"
	"time"

	"paas/cluster"
)

func setJob(n int, name cluster.ProcessType, cron string) SetJob {
	return SetJob{By: by(n), App: "blog", Name: name, Job: &cluster.ManualJob{Line: "bin/job", Command: []string{"bin/job"},
		Job: cluster.Job{Cron: cron, Timezone: "UTC", Concurrency: cluster.ConcurrencyForbid, MissedFires: cluster.MissedFiresOne,
			Timeout: time.Hour}}}
}

func TestJobsAreAddedChangedAndRemovedInReleases(t *testing.T) {
	r := withApp(t)
	r.refuse(setJob(2, "cleanup", "@daily"), cluster.KindConflict, "job")
	r.deploy(2, cluster.DeploymentSucceeded)
	inherited := func() cluster.ManualSettings { return r.state.ManualSettingsOf(r.app("blog"))["cleanup"] }

	r.succeed(r.must(setJob(3, "cleanup", "@daily")))
	v2, _ := r.state.Release("blog", 2)
	if p := v2.Processes["cleanup"]; p.Job == nil || p.Job.Cron != "@daily" || p.Port != 0 || p.Command[0] != "bin/job" ||
		p.MemoryBytes != v2.Processes["web"].MemoryBytes || r.app("blog").Quantity("cleanup") != 0 {
		t.Errorf("got %+v", p)
	}
	r.same(setJob(6, "cleanup", "@daily"))
	r.succeed(r.must(resize(6, "cleanup", 1<<30)))
	r.succeed(r.must(setJob(6, "cleanup", "@hourly")))
	if m := inherited(); m.MemoryBytes != 1<<30 || m.Job.Job.Cron != "@hourly" {
		t.Errorf("the next release inherits %+v", m)
	}

	r.refuse(setJob(6, "cleanup", "61 * * * *"), cluster.KindInvalid, "schedule")
	r.refuse(setJob(6, "run", "@daily"), cluster.KindInvalid, "schedule")
	r.refuse(setJob(6, "worker", "@daily"), cluster.KindConflict, "job")
	r.refuse(SetJob{By: by(6), App: "blog", Name: "worker"}, cluster.KindConflict, "job")

	r.succeed(r.must(SetJob{By: by(6), App: "blog", Name: "cleanup"}))
	if inherited().Job != nil {
		t.Error("the next release inherits a removed job")
	}
	r.refuse(SetJob{By: by(6), App: "blog", Name: "cleanup"}, cluster.KindNotFound, "job")
}
