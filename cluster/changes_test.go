package cluster

import (
	"slices"
	"testing"
)

func TestChangesBetween(t *testing.T) {
	d := (&State{}).Draft(1)
	d.PutApp(App{Name: "blog"})
	d.PutApp(App{Name: "shop"})
	old := d.State()
	d = old.Draft(2)
	d.PutAllocation(Allocation{ID: "a-1", App: "shop", Type: "web", Slot: 1})
	replicas := d.State()
	d = replicas.Draft(3)
	d.PutNode(Node{ID: "0000000000000001"})
	d.RemoveApp("blog")
	nodes := d.State()
	d = nodes.Draft(4)
	d.PutProvider(&Provider{Name: "Example"})
	provider := d.State()
	for name, c := range map[string]struct {
		old, now *State
		apps     []AppName
		cluster  bool
	}{
		"nothing":            {old, old, nil, false},
		"a replica":          {old, replicas, []AppName{"shop"}, false},
		"an app and a node":  {replicas, nodes, []AppName{"blog"}, true},
		"the provider":       {nodes, provider, nil, true},
		"all, and backwards": {nodes, old, []AppName{"blog", "shop"}, true},
	} {
		if got := ChangesBetween(c.old, c.now); !slices.Equal(got.Apps, c.apps) || got.Cluster != c.cluster || got.Index != c.now.Index() {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
