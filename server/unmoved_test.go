package server

import (
	"errors"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

// TestWhatAVolumeHoldsIsToldHowToLeave: no room that comes moves it.
func TestWhatAVolumeHoldsIsToldHowToLeave(t *testing.T) {
	replica := func(name cluster.AppName, mounts ...cluster.Mount) api.NodeReplica {
		return api.NodeReplica{AllocationInfo: api.AllocationInfo{Allocation: cluster.Allocation{App: name, Type: "web", Slot: 1, Mounts: mounts}, Instance: "web.1"},
			Stays: []string{"it stays"}}
	}
	own, blog := replica("own", cluster.Mount{Name: "data"}), replica("blog")
	for _, c := range []struct {
		on           []api.NodeReplica
		room, detach bool
	}{
		{[]api.NodeReplica{own}, false, true},
		{[]api.NodeReplica{blog}, true, false},
		{[]api.NodeReplica{own, blog}, true, true},
	} {
		d := &api.NodeDetail{NodeInfo: api.NodeInfo{Node: cluster.Node{Name: "h3"}}, Replicas: c.on}
		var e *cluster.Error
		if !errors.As(unmoved(&cluster.State{}, d), &e) {
			t.Fatal("no error")
		}
		if room, detach := strings.Contains(e.Hint, "room"), strings.Contains(e.Hint, "paas volumes detach data -a own"); room != c.room || detach != c.detach {
			t.Errorf("%d replicas: %s", len(c.on), e.Hint)
		}
	}
}

func TestReplicasOfADrainingNodeSayWhyTheyStay(t *testing.T) {
	s := &nodeService{control: &control{misfits: newMisfits()}}
	s.misfits.planned(&cluster.Plan{Index: 1, Unplaced: []cluster.Unplaced{
		{App: "blog", Type: "web", Slot: 1, Reasons: []string{"no node has 2 GB left"}}, {App: "blog", Type: "web", Slot: 2, Reasons: []string{"no node is in zone b"}}}})
	replica := func(app cluster.AppName, slot int, change func(*cluster.Allocation)) *cluster.Allocation {
		a := &cluster.Allocation{App: app, Type: "web", Slot: slot, Desired: cluster.DesiredRun}
		if change != nil {
			change(a)
		}
		return a
	}
	for name, c := range map[string]struct {
		a    *cluster.Allocation
		want string
	}{
		"no room for its slot":     {replica("blog", 2, nil), "no node is in zone b"},
		"waits for others to move": {replica("blog", 3, nil), "no node has 2 GB left"},
		"another app":              {replica("shop", 1, nil), ""},
		"it ends already":          {replica("blog", 1, func(a *cluster.Allocation) { a.Desired = cluster.DesiredStop }), ""},
		"it has a volume": {replica("blog", 1, func(a *cluster.Allocation) { a.Mounts = []cluster.Mount{{Name: "data"}} }),
			"its data is on this node: volume data"},
	} {
		if got := strings.Join(s.stays(&cluster.State{}, c.a), "; "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
