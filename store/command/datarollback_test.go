package command

import (
	"testing"

	"paas/cluster"
)

func (g *commands) drawDataRollback() Command {
	return pick[Command](g.t, "data rollback",
		BeginDataRollback{By: g.by(), App: g.app(), ID: "r", To: 1, IfLatest: 2, Points: []cluster.DataPoint{{Database: cluster.AppID(g.app())}}},
		RecordRestorePoint{By: g.by(), Deployment: "d-1", Point: cluster.RestorePoint{At: epoch, Data: []cluster.DataPoint{{Files: "data"}}}},
		AdvanceDataRollback{By: g.by(), App: g.app(), ID: "r", From: cluster.DataRestoring})
}

// withDataRollback begins to roll blog back to v1 with a database that has a standby. It returns the primary's volume.
func withDataRollback(t *testing.T) (*replica, cluster.VolumeID) {
	r := withPair(t)
	r.forceLevel(cluster.FeatureLevel)
	r.moveThrough(cluster.PairJoining, cluster.PairInSync)
	r.deploy(5, cluster.DeploymentSucceeded)
	r.deploy(6, cluster.DeploymentSucceeded)
	begin := BeginDataRollback{By: by(7), App: "blog", ID: "r", To: 1, IfLatest: 1,
		Points: []cluster.DataPoint{{Database: r.app("db").Identity(), Archive: "0123456789abcdef", Moment: epoch}}}
	r.refuse(begin, cluster.KindConflict, "plan_stale")
	begin.IfLatest = 2
	r.must(begin)
	r.refuse(begin, cluster.KindConflict, "deploy_active")
	target, _ := r.state.Volume("db", postgres.Volume().ForRollback())
	r.must(AttemptCopy{By: by(8), ID: target.Copy.ID}, FinishCopy{By: by(8), ID: target.Copy.ID, Volume: target.ID})
	return r, r.primaryVolume()
}

func (r *replica) primaryVolume() cluster.VolumeID {
	v, _ := r.state.Volume("db", postgres.Volume())
	return v.ID
}

func (r *replica) nextPhase(failure string) AdvanceDataRollback {
	return AdvanceDataRollback{By: by(9), App: "blog", ID: "r", From: r.app("blog").DataRollback.Phase, Failure: failure}
}

func (r *replica) advanceTo(phase cluster.DataRollbackPhase) {
	for r.app("blog").DataRollback.Phase != phase {
		c := r.nextPhase("")
		r.must(c)
		r.same(c)
	}
}

func TestDataAndCodeChangeAtOneIndex(t *testing.T) {
	r, old := withDataRollback(t)
	r.advanceTo(cluster.DataSwapping)
	r.refuse(release(9), cluster.KindConflict, "deploy_active")
	r.refuse(RenameApp{By: by(9), Name: "blog", To: "weblog"}, cluster.KindConflict, "deploy_active")
	if db := r.app("db"); r.primaryVolume() != old || r.app("blog").Current != 2 || len(db.Stopped) != 2 || db.Pair.Phase != cluster.PairAlone {
		t.Fatalf("before the swap: %+v", db)
	}
	r.must(r.nextPhase(""))
	blog, db := r.app("blog"), r.app("db")
	if r.primaryVolume() == old || blog.Current != 3 || !blog.Stops("web") || len(db.Stopped) > 0 || db.Pair.IsSeeded() {
		t.Errorf("after the swap: %+v\n%+v", blog, db)
	}
	if r.state.OnTrial(blog, by(9).At) != nil {
		t.Error("a crash would bring back the code without its data")
	}
}

func TestAFailureBeforeTheAppStartsLeavesTheDataAsItWas(t *testing.T) {
	for _, phase := range []cluster.DataRollbackPhase{cluster.DataRestoring, cluster.DataDraining, cluster.DataSwapping,
		cluster.DataOpening} {
		r, old := withDataRollback(t)
		r.advanceTo(phase)
		r.must(r.nextPhase("it broke"))
		r.advanceTo(cluster.DataEnded)
		live, _ := r.state.Release("blog", r.app("blog").Current)
		_, gone := r.state.Volume("db", postgres.Volume().ForRollback())
		if r.primaryVolume() != old || live.RollbackOf == 1 || len(r.app("blog").Stopped)+len(r.app("db").Stopped) > 0 || gone == nil {
			t.Errorf("%s: %+v\n%+v", phase, r.app("blog"), r.app("db"))
		}
	}
}

func TestAProcessThatWasStartedMeanwhilePreventsTheSwap(t *testing.T) {
	for _, app := range []cluster.AppName{"blog", "db"} {
		r, _ := withDataRollback(t)
		r.advanceTo(cluster.DataSwapping)
		r.must(Stop{By: by(9), App: app, Start: true})
		r.refuse(r.nextPhase(""), cluster.KindConflict, "data_rollback")
	}
}

func TestAStoppedAppStaysStoppedAfterItsDataRollback(t *testing.T) {
	r, _ := withDataRollback(t)
	r.must(Stop{By: by(9), App: "blog"})
	r.advanceTo(cluster.DataEnded)
	if !r.app("blog").Stops("web") {
		t.Error("it was started")
	}
}

func TestAnAbandonedDataRollbackStartsItsDatabases(t *testing.T) {
	r, _ := withDataRollback(t)
	r.advanceTo(cluster.DataSwapping)
	restored := Restore(r.state, firstHost)
	r.must(DestroyApp{By: by(9), Name: "blog"})
	for _, s := range []*cluster.State{restored, r.state} {
		if s.LookupApp("blog").DataRollback.Active() || len(s.LookupApp("db").Stopped) > 0 {
			t.Errorf("%+v", s.LookupApp("db"))
		}
	}
}

func TestADataRollbackOfAnAppThatDidNotServeIsNotReverted(t *testing.T) {
	r, old := withDataRollback(t)
	r.advanceTo(cluster.DataStarting)
	r.must(r.nextPhase("no room"))
	if r.app("blog").DataRollback.Active() || r.primaryVolume() == old {
		t.Errorf("%+v", r.app("blog").DataRollback)
	}
}
