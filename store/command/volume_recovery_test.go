package command

import (
	"strings"
	"testing"

	"paas/cluster"
)

// withUsedVolume has a replica on nodeA that has written to its volume.
func withUsedVolume(t *testing.T) (*replica, *cluster.Volume) {
	t.Helper()
	r := withVolume(t)
	r.must(attach(4), putWeb(5, 1, nodeA))
	r.must(seen(6, nodeA, onlyAllocation(t, r).ID, cluster.AllocationHealthy))
	return r, r.volume("data")
}

func TestIDsNeverRepeatAfterRestores(t *testing.T) {
	backup := withVolume(t).state
	given := map[uint64]bool{}
	for _, s := range []*cluster.State{backup, Restore(backup, nodeA), Restore(backup, nodeB), Restore(Restore(backup, nodeA), nodeB)} {
		d := s.Draft(s.Index())
		for range 10_000 {
			n := d.NextSequence()
			if given[n] {
				t.Fatalf("number %d was given twice", n)
			}
			given[n] = true
		}
		if err := nextVolumeID(d).Validate(); err != nil {
			t.Error(err)
		}
	}
}

func TestAVolumeIsNotReattachedUnderAReplica(t *testing.T) {
	r, v := withUsedVolume(t)
	move := ReattachVolume{By: by(7), App: "blog", ID: v.ID, From: nodeA, To: nodeB}
	if e := r.refuse(move, cluster.KindConflict, "volume_used"); !strings.Contains(e.Hint, "paas ps stop web -a blog") {
		t.Errorf("hint: %s", e.Hint)
	}
	r.must(SetNodeState{By: by(7), ID: nodeA, State: cluster.NodeDown})
	if e := r.refuse(move, cluster.KindConflict, "volume_used"); !strings.Contains(e.Hint, "paas nodes remove") {
		t.Errorf("hint: %s", e.Hint)
	}
	r.must(RemoveNode{By: by(8), ID: nodeA, Until: by(99).At, Force: true}, move, putWeb(9, 2, nodeB))
	if a := onlyAllocation(t, r); a.Node != nodeB || !a.Holds(v.ID) || a.Mounts[0].Fresh {
		t.Errorf("allocation: %+v", a)
	}
	r.refuse(move, cluster.KindConflict, "volume_used") // it is not on From any more
	r.same(ReattachVolume{By: by(10), App: "blog", ID: v.ID, From: nodeB, To: nodeB, Written: true})
}

func TestAdoptingAnOrphan(t *testing.T) {
	r := withVolume(t)
	held := cluster.HeldVolume{ID: "vol-900", App: "old", Name: "files", Born: 77}
	r.refuse(AdoptVolume{By: by(4), App: "blog", Name: "data", Node: nodeA, Held: held}, cluster.KindConflict, "volume_exists")
	r.refuse(AdoptVolume{By: by(4), App: "Blog", Name: "more", Node: nodeA, Held: held}, cluster.KindInvalid, "app_name")
	r.refuse(AdoptVolume{By: by(4), App: "shop", Name: "more", Node: nodeA,
		Held: cluster.HeldVolume{ID: r.volume("data").ID}}, cluster.KindConflict, "volume_exists")
	r.must(AdoptVolume{By: by(4), App: "blog", Name: "more", Node: nodeA, Held: held}, CreateVolume{By: by(5), App: "blog", Name: "next"})
	if v := r.volume("more"); !v.Written || v.Node != nodeA || r.state.RefOf(v).Find([]cluster.HeldVolume{held}) != 0 {
		t.Errorf("adopted: %+v", v)
	}
	if id := r.volume("next").ID; id != "vol-901" {
		t.Errorf("the next volume is %s", id)
	}
	r.refuse(DestroyOrphan{By: by(6), Node: nodeA, Held: held}, cluster.KindConflict, "volume_used")
	r.must(DestroyOrphan{By: by(6), Node: nodeB, Held: held}) // another copy
	r.must(ForgetVolumes{By: by(7), Node: nodeB, Volumes: []cluster.VolumeID{held.ID}})
	if v := r.volume("more"); v.Destroyed || len(r.state.DestroyedOn(nodeA))+len(r.state.DestroyedOn(nodeB)) > 0 {
		t.Errorf("after its copy was destroyed: %+v", v)
	}
}

func TestAcceptingALossDeletesNothing(t *testing.T) {
	r, lost := withUsedVolume(t)
	r.must(KeepArchive{By: by(7), ID: "00000000000000a1", App: "blog", Volume: "data", Scheduled: true})
	accept := AcceptVolumeLoss{By: by(8), App: "blog", ID: lost.ID, Archive: "00000000000000a2"}
	r.must(accept, putWeb(9, 2, nodeA))
	v := r.volume("data")
	if a := onlyAllocation(t, r); v.ID == lost.ID || !a.Holds(v.ID) || !a.Mounts[0].Fresh || len(r.state.DestroyedOn(nodeA)) > 0 {
		t.Errorf("volume %+v, allocation %+v", v, a)
	}
	if now := r.state.ArchiveOf("blog", "data"); now.ID != accept.Archive || !now.Scheduled ||
		r.state.Archive("00000000000000a1").EndedAt.IsZero() {
		t.Errorf("backups continue in %+v", now)
	}
	r.refuse(accept, cluster.KindConflict, "volume_used") // a repeated request must not empty the new one
}

func TestThePrimaryOfAPairIsNeverEmptied(t *testing.T) {
	r := withVolume(t)
	r.must(CreateService{By: by(4), Name: "db", Service: postgres, Path: "/data", Node: nodeA})
	d := r.state.Draft(r.state.Index())
	app := *r.app("db")
	app.Current = 1
	d.PutApp(app)
	r.state = d.State()
	r.must(SetStandby{By: by(5), App: "db", Node: nodeB})
	primary, _ := r.state.Volume("db", postgres.Volume())
	standby, _ := r.state.Volume("db", postgres.StandbyVolume())
	if e := r.refuse(AcceptVolumeLoss{By: by(6), App: "db", ID: primary.ID}, cluster.KindConflict,
		"standby"); !strings.Contains(e.Hint, "paas databases fail-over db") {
		t.Errorf("hint: %s", e.Hint)
	}
	r.must(AcceptVolumeLoss{By: by(6), App: "db", ID: standby.ID})
	if v, err := r.state.Volume("db", postgres.StandbyVolume()); err != nil || v.ID == standby.ID || v.Node != nodeB ||
		v.Process != postgres.Standby() {
		t.Errorf("the standby's volume: %+v, %v", v, err)
	}
}

func TestAMoveRestartsOnlyWhatItStopped(t *testing.T) {
	begin := BeginMove{By: by(8), App: "blog", Name: "data", To: "data-old", Node: nodeB}
	for _, end := range []string{"finish", "roll back", "restore"} {
		for _, stopped := range []bool{false, true} {
			r, _ := withUsedVolume(t)
			if stopped {
				r.must(Stop{By: by(7), App: "blog"})
			}
			r.must(begin, seen(9, nodeA, onlyAllocation(t, r).ID, cluster.AllocationStopped))
			if !r.app("blog").Stops("web") {
				t.Fatal("web runs during the move")
			}
			target, node := r.volume("data-old").ID, nodeA
			rollBack := RollBackCopy{By: by(10), App: "blog", ID: target}
			switch end {
			case "finish":
				r.must(FinishVolume{By: by(10), App: "blog", Name: "data-old", Replaces: "data"})
				r.same(rollBack) // a late one destroys neither volume
				node = nodeB
			case "roll back":
				r.must(rollBack)
			case "restore": // the move may have been finished since the backup
				if r.state = Restore(r.state, nodeA); r.state.VolumeByID("blog", target) != nil {
					t.Error("the restored leader would destroy the target")
				}
			}
			if v := r.volume("data"); r.app("blog").Stops("web") != stopped || v.Node != node || !v.Attached() || v.Resumes != "" {
				t.Errorf("%s, stopped before %t: stopped %v, volume %+v", end, stopped, r.app("blog").Stopped, v)
			}
		}
	}
}
