package fleet

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
	"paas/internal/testutil/scale"
	"paas/server/control/controltest"
)

func newNodeListService(t testing.TB) *nodeListService {
	p := controltest.New(t)
	return &nodeListService{nodeService: &nodeService{p, New(p, Config{})}}
}

func TestNodeListFilters(t *testing.T) {
	s := newNodeListService(t)
	st := scale.Change(scale.InUse(12), func(d *cluster.Draft) {
		down, cordoned := scale.Node(2), scale.Node(11)
		down.State, down.Labels = cluster.NodeDown, map[string]string{"disk": "ssd"}
		cordoned.Cordoned, cordoned.Server = true, true
		cordoned.Labels, cordoned.OperatorLabels = down.Labels, map[string]string{"disk": "hdd"}
		d.PutNode(down)
		d.PutNode(cordoned)
	})
	for _, c := range []struct {
		q    api.NodeQuery
		want string
	}{
		{api.NodeQuery{Query: paging.Query{Limit: 3}}, "12 [host-0 host-1 host-2]"},
		{api.NodeQuery{Query: paging.Query{Search: "T-1"}}, "3 [host-1 host-10 host-11]"},
		{api.NodeQuery{Zone: []string{"b"}}, "3 [host-1 host-6 host-11]"},
		{api.NodeQuery{State: []string{"down", "cordoned"}}, "2 [host-2 host-11]"},
		{api.NodeQuery{Role: "server"}, "1 [host-11]"},
		{api.NodeQuery{Role: "agent", Zone: []string{"b"}}, "2 [host-1 host-6]"},
		{api.NodeQuery{Labels: []string{"disk"}}, "2 [host-2 host-11]"},
		{api.NodeQuery{Labels: []string{"disk=ssd"}}, "1 [host-2]"},
		{api.NodeQuery{App: scale.DatabaseName(3)}, "1 [host-3]"},
	} {
		p, err := s.list(st, c.q)
		names := paging.Map(p, func(n api.NodeInfo) string { return n.Name }).Items
		if got := fmt.Sprint(p.Total, names); err != nil || got != c.want {
			t.Errorf("%+v: got %s, %v; want %s", c.q, got, err, c.want)
		}
	}
}

func TestNodeTotalsEqualTheSumsOfAllocations(t *testing.T) {
	service, start := newNodeListService(t).nodeService, scale.Settled(5)
	rapid.Check(t, func(t *rapid.T) {
		s, st := &nodeListService{nodeService: service}, start
		for range 5 {
			st = scale.Change(st, func(d *cluster.Draft) { changeReservations(t, d) })
			p, _ := s.list(st, api.NodeQuery{})
			for _, got := range p.Items {
				want := s.detail(st, &got.Node)
				if got.Allocations != want.Allocations || got.ReservedBytes != want.ReservedBytes || got.ReservedMilli != want.ReservedMilli {
					t.Fatalf("got %+v, want %+v", got, want.NodeInfo)
				}
			}
		}
	})
}

// changeReservations makes a random change that can affect what a node has reserved.
func changeReservations(t *rapid.T, d *cluster.Draft) {
	found, err := d.State().Allocation(scale.AllocationID(rapid.IntRange(0, 99).Draw(t, "replica")))
	if err != nil {
		return
	}
	a := *found
	switch rapid.IntRange(0, 4).Draw(t, "change") {
	case 0:
		d.RemoveAllocation(found)
	case 1:
		a.Desired, a.Observed.State = cluster.DesiredStop, cluster.AllocationStopped
		d.PutAllocation(a)
	case 2:
		a.ID, a.Node = cluster.AllocationID(fmt.Sprint("a-", d.NextSequence())), scale.NodeID(0)
		d.PutAllocation(a)
	case 3:
		d.RemoveRelease(a.App, 1)
	case 4:
		settings := *d.State().Settings()
		settings.FeatureLevel = rapid.IntRange(1, cluster.FeatureLevel).Draw(t, "level")
		d.PutSettings(settings)
	}
}

// BenchmarkScaleListNodes lists nodes after a replica has changed.
func BenchmarkScaleListNodes(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		s, st := newNodeListService(b), scale.InUse(size)
		change := func() {
			a, _ := st.Allocation(scale.AllocationID(0))
			st = scale.Change(st, func(d *cluster.Draft) { d.PutAllocation(*a) })
		}
		s.zones(st)
		b.Run("zones", func(b *testing.B) { scale.MeasureAfter(b, change, func() { s.zones(st) }) })
		for name, q := range map[string]api.NodeQuery{"whole": {}, "page": {Query: paging.Query{Limit: 25}, Usage: true}} {
			b.Run(name, func(b *testing.B) {
				scale.MeasureAfter(b, change, func() {
					if p, err := s.list(st, q); err != nil || p.Total != int(size) {
						b.Fatal(p.Total, err)
					}
				})
			})
		}
	})
}
