package command

import (
	"testing"

	"paas/cluster"
)

// withMove returns a state in which the volume data of blog is ready to be copied to nodeB.
func withMove(t *testing.T) (*replica, *cluster.Volume) {
	t.Helper()
	r, source := withUsedVolume(t)
	r.must(BeginCopy{By: by(8), App: "blog", Name: "data-old", Node: nodeB,
		Copy: cluster.VolumeCopy{ID: "c", Kind: cluster.CopyMove, From: "data"}},
		seen(9, nodeA, onlyAllocation(t, r).ID, cluster.AllocationStopped))
	return r, source
}

func TestEachAttemptOfACopyHasAnEmptyTarget(t *testing.T) {
	r, source := withMove(t)
	first := r.volume("data-old").ID
	r.refuse(FinishCopy{By: by(10), ID: "c", Volume: first}, cluster.KindConflict, "volume_used")
	r.refuse(BeginCopy{By: by(10), App: "blog", Name: "x", Node: nodeB,
		Copy: cluster.VolumeCopy{ID: "d", Kind: cluster.CopyMove, From: "data"}},
		cluster.KindConflict, "volume_used")
	r.must(AttemptCopy{By: by(10), ID: "c"}, AttemptCopy{By: by(11), ID: "c"})
	second := r.volume("data-old").ID
	if partial := r.state.VolumeByID("blog", first); second == first || !partial.Destroyed || partial.Written ||
		!r.app("blog").Stops("web") {
		t.Fatalf("the target is %s, the partial copy %+v, stopped: %v", second, partial, r.app("blog").Stopped)
	}
	r.refuse(FinishCopy{By: by(12), ID: "c", Volume: first}, cluster.KindConflict, "volume_used")
	r.must(FinishCopy{By: by(12), ID: "c", Volume: second})
	r.same(EndCopy{By: by(13), ID: "c", Why: "too late"})
	if v := r.volume("data"); v.ID != second || !v.Written || !v.Attached() || v.Copy != nil ||
		r.volume("data-old").ID != source.ID || r.app("blog").Stops("web") {
		t.Errorf("after the move: %+v, stopped: %v", v, r.app("blog").Stopped)
	}
}

func TestACopyStartsALimitedNumberOfTimes(t *testing.T) {
	r, source := withMove(t)
	for range cluster.MaxCopyAttempts {
		r.must(AttemptCopy{By: by(10), ID: "c"})
	}
	r.refuse(AttemptCopy{By: by(11), ID: "c"}, cluster.KindConflict, "data_backup")
	r.must(EndCopy{By: by(12), ID: "c", Why: "why"})
	if _, err := r.state.Volume("blog", "data-old"); err == nil || r.volume("data").ID != source.ID || r.app("blog").Stops("web") {
		t.Errorf("after the rollback: target %v, stopped %v", err, r.app("blog").Stopped)
	}
}

func TestAMoveIsNotFinishedIfItsSourceMayHaveChanged(t *testing.T) {
	for name, change := range map[string][]Command{
		"started":   {Stop{By: by(11), App: "blog", Start: true}},
		"destroyed": {DetachVolume{By: by(11), App: "blog", Name: "data"}, DestroyVolume{By: by(11), App: "blog", Name: "data"}},
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := withMove(t)
			r.must(append([]Command{AttemptCopy{By: by(10), ID: "c"}}, change...)...)
			r.refuse(FinishCopy{By: by(12), ID: "c", Volume: r.volume("data-old").ID}, cluster.KindConflict, "volume_used")
		})
	}
}

func TestTheRollbackOfARestoredServiceKeepsOnlyCompleteData(t *testing.T) {
	for _, complete := range []bool{false, true} {
		r := withVolume(t)
		r.must(BeginCopy{By: by(5), Service: &CreateService{Name: "db", Service: postgres, Path: "/data", Node: nodeA},
			Copy: cluster.VolumeCopy{ID: "c", Kind: cluster.CopyService}}, AttemptCopy{By: by(6), ID: "c"}, AttemptCopy{By: by(7), ID: "c"})
		if attached := r.state.AttachedTo("db", postgres.Process()); len(attached) != 1 || attached[0] != r.state.CopyTarget("c") {
			t.Fatalf("the service has the volumes %v", attached)
		}
		if complete {
			r.must(FinishCopy{By: by(8), ID: "c", Volume: r.state.CopyTarget("c").ID})
			if v := r.state.CopyTarget("c"); v.Copy.Phase != cluster.CopyStarting || v.Incomplete {
				t.Fatalf("after the copy: %+v", v)
			}
			if v := Restore(r.state, nodeA).CopyTarget("c"); v != nil {
				t.Errorf("a restored cluster would continue %+v", v.Copy)
			}
		}
		r.must(EndCopy{By: by(9), ID: "c", Why: "why"})
		if _, err := r.state.Volume("db", postgres.Volume()); (err == nil) != complete || !r.app("db").Destroying ||
			r.state.CopyTarget("c") != nil {
			t.Errorf("complete %t: the volume: %v", complete, err)
		}
	}
}
