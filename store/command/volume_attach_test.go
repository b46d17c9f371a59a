package command

import (
	"slices"
	"testing"

	"paas/cluster"
)

func share(n int) AttachVolume {
	return AttachVolume{By: by(n), App: "blog", Name: "data", Process: "worker", Path: "/uploads", Share: true}
}

func putWorker(n, attempt int, node cluster.NodeID) ApplyPlan {
	plan := putWeb(n, attempt, node)
	plan.Plan.Place[0].Type = "worker"
	return plan
}

func TestProcessTypesShareAVolumeOnOneNode(t *testing.T) {
	r := withVolume(t)
	r.must(attach(4), share(5), putWeb(6, 1, nodeA))
	r.same(share(7))
	r.same(putWorker(7, 1, nodeB))
	r.must(putWorker(8, 1, nodeA))
	r.same(putWorker(9, 2, nodeA)) // each type still has one replica at a time
	var paths []string
	for _, a := range r.state.Holders(r.volume("data")) {
		paths = append(paths, a.Mounts[0].Path)
	}
	slices.Sort(paths)
	if !slices.Equal(paths, []string{"/data", "/uploads"}) {
		t.Errorf("mounted at %q", paths)
	}
	r.refuse(Scale{By: by(10), App: "blog", Quantities: map[cluster.ProcessType]int{"worker": 2}}, cluster.KindConflict, "volume_single")
	r.refuse(DetachVolume{By: by(10), App: "blog", Name: "data", Process: "clock"}, cluster.KindNotFound, "process_type")

	r.must(DetachVolume{By: by(11), App: "blog", Name: "data", Process: "web"})
	if v := r.volume("data"); v.Process != "worker" || v.Path != "/uploads" || v.Shared != nil {
		t.Errorf("after detaching web: %+v", v)
	}
	if g := r.app("blog").Generation; g["web"] != 2 || g["worker"] != 1 {
		t.Errorf("generations %v: only web has to restart", g)
	}
}

func TestSharingKeepsAllVolumesOfBothTypesTogether(t *testing.T) {
	r := withVolume(t)
	r.must(CreateVolume{By: by(4), App: "blog", Name: "on-a", Node: nodeA}, CreateVolume{By: by(4), App: "blog", Name: "on-b", Node: nodeB},
		attach(5), AttachVolume{By: by(5), App: "blog", Name: "on-b", Process: "worker", Path: "/b"}, share(6))
	if node := r.volume("data").Node; node != nodeB {
		t.Errorf("the shared volume is on %q, and the worker's on %s", node, nodeB)
	}
	r.refuse(AttachVolume{By: by(7), App: "blog", Name: "on-a", Process: "web", Path: "/a"}, cluster.KindConflict, "volume_attach")
	r.must(DetachVolume{By: by(8), App: "blog", Name: "data"})
	if v := r.volume("data"); v.Attached() || v.Shared != nil {
		t.Errorf("after detaching: %+v", v)
	}
}

func TestOlderNodesCannotShareVolumes(t *testing.T) {
	r := withVolume(t)
	r.must(attach(4), RegisterNode{By: by(4), Node: cluster.Node{ID: "cccccccccccccccc", Name: "old", Zone: "a", Apps: true,
		State: cluster.NodeUp, FeatureLevel: cluster.LevelSharedVolumes - 1}})
	r.refuse(share(5), cluster.KindConflict, "volume_attach")
}

func TestMoveOfASharedVolumeStopsAndStartsAllItsTypes(t *testing.T) {
	r := withVolume(t)
	r.must(attach(4), share(5), BeginMove{By: by(6), App: "blog", Name: "data", To: "data-old", Node: nodeB})
	if got := r.app("blog").Stopped; !slices.Equal(got, []cluster.ProcessType{"web", "worker"}) {
		t.Errorf("stopped: %v", got)
	}
	r.must(FinishVolume{By: by(7), App: "blog", Name: "data-old", Replaces: "data"})
	if v := r.volume("data"); v.Node != nodeB || len(v.Attachments()) != 2 || r.volume("data-old").Shared != nil || r.app("blog").Stopped != nil {
		t.Errorf("after the move: %+v, stopped %v", v, r.app("blog").Stopped)
	}
}

func TestFirstPlacementPinsTheVolumesOfAllSharingTypes(t *testing.T) {
	r := withVolume(t)
	r.must(CreateVolume{By: by(4), App: "blog", Name: "jobs"}, AttachVolume{By: by(4), App: "blog", Name: "jobs", Process: "worker", Path: "/jobs"},
		attach(5), share(6), putWeb(7, 1, nodeB))
	if node := r.volume("jobs").Node; node != nodeB {
		t.Errorf("the worker's own volume is on %q", node)
	}
}
