package command

import (
	"testing"

	"paas/cluster"
)

func TestALiveMoveSwitchesOnlyAfterItsReplicaHasEnded(t *testing.T) {
	r, source := withUsedVolume(t)
	r.must(CreateVolume{By: by(7), App: "blog", Name: "more"}, AttachVolume{By: by(7), App: "blog", Name: "more", Process: "web", Path: "/more"})
	begin := func(names ...cluster.VolumeName) BeginCopy {
		return BeginCopy{By: by(8), App: "blog", Name: "data-old", Node: nodeB,
			Copy: cluster.VolumeCopy{ID: "c", Kind: cluster.CopyMove, From: "data", Volumes: names}}
	}
	if level := levelNeeded(begin("data")); level != cluster.LevelLiveMoves {
		t.Errorf("a live move needs level %d", level)
	}
	r.refuse(begin("data"), cluster.KindConflict, "volume_used")
	r.must(begin("data", "more"), AttemptCopy{By: by(9), ID: "c"})
	target := r.volume("data-old").ID
	stop := AdvanceMove{By: by(10), ID: "c", Volume: target, Phase: cluster.CopyStopping}
	write := AdvanceMove{By: by(11), ID: "c", Volume: target, Phase: cluster.CopyWriting}
	finish := FinishCopy{By: by(12), ID: "c", Volume: target}
	for _, next := range []Command{stop, seen(10, nodeA, onlyAllocation(t, r).ID, cluster.AllocationStopped)} {
		r.refuse(write, cluster.KindConflict, "volume_used")
		r.refuse(finish, cluster.KindConflict, "volume_used")
		r.must(next)
	}
	r.must(write, finish)
	data, more := r.volume("data"), r.volume("more")
	if data.Node != nodeB || more.Node != nodeB || !data.Written || more.Written || !more.Attached() ||
		r.volume("data-old").ID != source.ID || r.app("blog").Stops("web") {
		t.Errorf("after the move: %+v and %+v, stopped: %v", data, more, r.app("blog").Stopped)
	}
}
