package command

import (
	"testing"

	"paas/cluster"
)

func resize(n int, t cluster.ProcessType, memoryBytes int64) AdjustProcess {
	return AdjustProcess{By: by(n), App: "blog", Type: t, Settings: cluster.ManualSettings{MemoryBytes: memoryBytes}}
}

func TestManualSettingsAreThoseOfTheServingRelease(t *testing.T) {
	r := withApp(t)
	inherited := func(want int64) {
		t.Helper()
		if got := r.state.ManualSettingsOf(r.app("blog"))["web"].MemoryBytes; got != want {
			t.Errorf("the next release inherits %d bytes, want %d", got, want)
		}
	}
	if out := r.must(resize(2, "web", 300<<20)); out.Release != 0 {
		t.Errorf("a release without an image: %v", out)
	}
	inherited(300 << 20)
	r.deploy(3, cluster.DeploymentSucceeded)

	out := r.must(resize(4, "web", 1<<30))
	r.refuse(resize(5, "web", 2<<30), cluster.KindConflict, "deploy_active")
	r.end(5, out.Deployment, cluster.DeploymentSucceeded)
	v2, _ := r.state.Release("blog", 2)
	if v2.Description != "Set web memory 1024M" || v2.Processes["web"].MemoryBytes != 1<<30 || v2.Processes["worker"].Manual != nil {
		t.Errorf("got %+v", v2)
	}
	inherited(1 << 30)
	r.same(resize(6, "web", 1<<30))

	r.end(7, r.must(resize(7, "web", 8<<20)).Deployment, cluster.DeploymentFailed)
	inherited(1 << 30)
	r.end(8, r.must(Rollback{By: by(8), App: "blog", To: 1}).Deployment, cluster.DeploymentSucceeded)
	inherited(1 << 30)

	r.forceLevel(cluster.LevelProcessSettings) // the log of an older version must replay to the same state
	r.end(9, r.must(Rollback{By: by(9), App: "blog", To: 1}).Deployment, cluster.DeploymentSucceeded)
	inherited(0)
}

func TestBadAdjustmentsChangeNothing(t *testing.T) {
	r := withApp(t)
	r.refuse(resize(2, "web", 1), cluster.KindInvalid, "process")
	r.refuse(resize(2, "Web", 1<<30), cluster.KindInvalid, "process_type")
	r.deploy(3, cluster.DeploymentSucceeded)
	r.refuse(resize(4, "web", 1), cluster.KindInvalid, "process")
	r.refuse(resize(4, "web", 0), cluster.KindInvalid, "process")
	r.refuse(resize(4, "wbe", 1<<30), cluster.KindNotFound, "process_type")
	noPort := cluster.ManualSettings{Check: &cluster.Check{Kind: cluster.CheckTCP}}
	r.refuse(AdjustProcess{By: by(4), App: "blog", Type: "worker", Settings: noPort}, cluster.KindInvalid, "process")
}
