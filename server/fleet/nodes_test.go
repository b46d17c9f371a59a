package fleet

import (
	"errors"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/store"
)

func TestRemovalKeepsQuorum(t *testing.T) {
	id := func(i int) cluster.NodeID { return cluster.NodeID(strings.Repeat(string(rune('a'+i)), 16)) }
	for name, x := range map[string]struct {
		voters, up, learners int // members of the Raft group; the first voters are up
		remove               int
		refused              bool
	}{
		"the only one":                 {1, 1, 0, 0, true},
		"one of two":                   {2, 2, 0, 1, false},
		"the dead one of two":          {2, 1, 0, 1, false},
		"the live one of two":          {2, 1, 0, 0, true},
		"one of three":                 {3, 3, 0, 0, false},
		"the dead one of three":        {3, 2, 0, 2, false},
		"a live one of three with one": {3, 2, 0, 0, true},
		"a learner":                    {1, 1, 1, 1, false},
		"one of five with two dead":    {5, 3, 0, 0, true},
		"a dead one of five":           {5, 3, 0, 4, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := (&cluster.State{}).Draft(1)
			servers := map[cluster.NodeID]store.Voting{}
			for i := range x.voters + x.learners {
				n := cluster.Node{ID: id(i), Name: string(id(i))[:1], Server: true, State: cluster.NodeDown}
				if i < x.up {
					n.State = cluster.NodeUp
				}
				servers[n.ID] = store.Voter
				if i >= x.voters {
					servers[n.ID] = store.Learner
				}
				d.PutNode(n)
			}
			n, err := d.State().Node(id(x.remove))
			if err != nil {
				t.Fatal(err)
			}
			if err := keepsQuorum(d.State(), servers, n); (err != nil) != x.refused {
				t.Errorf("got %v", err)
			}
		})
	}
}

// A replica with a volume cannot move, however much capacity becomes free.
func TestDrainExplainsReplicaWithVolume(t *testing.T) {
	replica := func(name cluster.AppName, mounts ...cluster.Mount) api.NodeReplica {
		return api.NodeReplica{AllocationInfo: api.AllocationInfo{Allocation: cluster.Allocation{App: name, Type: "web",
			Slot: 1, Mounts: mounts}, Instance: "web.1"},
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
		if room, detach := strings.Contains(e.Hint, "room"), strings.Contains(e.Hint,
			"paas volumes detach data -a own"); room != c.room || detach != c.detach {
			t.Errorf("%d replicas: %s", len(c.on), e.Hint)
		}
	}
}

func TestDrainExplainsRemainingReplicas(t *testing.T) {
	s := &nodeService{fleet: &Fleet{unplaced: newUnplaced()}}
	s.fleet.unplaced.planned(&cluster.Plan{Index: 1, Unplaced: []cluster.Unplaced{
		{App: "blog", Type: "web", Slot: 1, Reasons: []string{"no node has 2 GB left"}}, {App: "blog", Type: "web", Slot: 2,
			Reasons: []string{"no node is in zone b"}}}})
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
