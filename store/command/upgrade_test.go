package command

import (
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

func withOneNode(t *testing.T) *replica {
	r := withApp(t)
	r.withNode(nodeA)
	return r
}

func TestRestartEndsOnlyForItsProcess(t *testing.T) {
	r := withOneNode(t)
	plan := PlanRestart{By: by(2), ID: nodeA, Process: "first"}
	r.must(plan)
	r.same(plan)
	want := by(2).At.Add(cluster.RestartTime)
	reported := *r.node(nodeA)
	reported.Version, reported.Restart = "next", &cluster.PlannedRestart{Until: want.Add(time.Hour)}
	r.must(RegisterNode{By: by(3), Node: reported}) // an agent cannot extend it
	r.same(EndRestart{By: by(3), ID: nodeA, Process: "other"})
	if got := r.state.Snapshot().State().RestartsUntil(nodeA); !got.Equal(want) {
		t.Errorf("restarts until %v, want %v", got, want)
	}
	r.must(EndRestart{By: by(4), ID: nodeA, Process: "first"}, SetNodeState{By: by(5), ID: nodeA, State: cluster.NodeDown})
	r.same(plan) // a node that is down stays down
	r.refuse(PlanRestart{By: by(6), ID: nodeB}, cluster.KindNotFound, "node")
}

func TestRollingUpgradeMovesForwardOnly(t *testing.T) {
	r := withOneNode(t)
	begin := BeginRollingUpgrade{By: by(2), ID: "u1", Version: "v2", Sums: "sums", Signature: "signature"}
	move := func(phase cluster.RollingPhase, nodes ...cluster.NodeID) MoveRollingUpgrade {
		return MoveRollingUpgrade{By: by(3), ID: "u1", Phase: phase, Nodes: nodes}
	}
	r.refuse(CancelRollingUpgrade{By: by(2)}, cluster.KindConflict, "cluster_upgrade")
	r.refuse(BeginRollingUpgrade{By: by(2), ID: "u1", Version: "v2"}, cluster.KindInvalid, "cluster_upgrade")
	r.must(begin, move(cluster.RollingRestarting, nodeA))
	r.refuse(begin, cluster.KindConflict, "cluster_upgrade")
	r.refuse(move(cluster.RollingPreparing), cluster.KindInvalid, "cluster_upgrade")
	r.refuse(MoveRollingUpgrade{By: by(3), ID: "u0", Phase: cluster.RollingDone}, cluster.KindConflict, "cluster_upgrade")
	restored := r.state.Snapshot().State()
	if u := restored.RollingUpgrade(); !slices.Equal(u.Current, []cluster.NodeID{nodeA}) || u.Sums != "sums" ||
		!restored.RestartsUntil(nodeA).Equal(by(3).At.Add(cluster.NodeUpgradeTime)) || !restored.MayRevertServer(by(3).At) {
		t.Errorf("after a snapshot: %+v", u)
	}
	if u := Restore(r.state, nodeB).RollingUpgrade(); u != nil {
		t.Errorf("a restored cluster continues %+v", u)
	}

	r.must(CancelRollingUpgrade{By: by(4)})
	r.same(CancelRollingUpgrade{By: by(4)})
	r.refuse(move(cluster.RollingRestarting, nodeA), cluster.KindConflict, "cluster_upgrade")
	r.must(move(cluster.RollingRestarting), move(cluster.RollingCancelled))
	r.refuse(move(cluster.RollingDone), cluster.KindConflict, "cluster_upgrade")
	if !r.state.RestartsUntil(nodeA).IsZero() || r.state.MayRevertServer(by(4).At) {
		t.Error("the ended upgrade still has an effect")
	}

	r.must(begin, move(cluster.RollingDone))
	if text := r.lastEvent().Text; !strings.Contains(text, "skipped") || !strings.Contains(text, r.node(nodeA).Name) {
		t.Errorf("the event does not name the node that was left out: %s", text)
	}
	r.must(begin, move(cluster.RollingFailed))
	if at := by(3).At; !r.state.MayRevertServer(at) || r.state.MayRevertServer(at.Add(cluster.RestartTime)) {
		t.Error("a failed upgrade must hold the feature level for a while")
	}
}
