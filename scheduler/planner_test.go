package scheduler

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"paas/cluster"
)

// checkPlanner compares the plan of the simulation's long-lived Planner with want, which is that of Compute. All tests
// that call decide therefore test the Planner, too.
func (s *sim) checkPlanner(in Input, want cluster.Plan) {
	s.t.Helper()
	if got := s.planner.Plan(in); !reflect.DeepEqual(got, want) {
		s.t.Fatalf("the plans differ (-Compute +Planner):\n%s\n%s", cmp.Diff(want, got), s.dump())
	}
}

func TestPlannerSkipsAppsThatNeedNothing(t *testing.T) {
	s := newSim(t)
	for i := range 3 {
		s.node(fmt.Sprint("n", i), "a", memory(4096))
	}
	for name, replicas := range map[cluster.AppName]int{"blog": 1, "shop": 5} {
		s.deploy(s.app(name, formation{"web": replicas}), fine, "web")
	}
	s.settle()
	s.elapse(time.Minute, 10*time.Second)
	due := func() []cluster.AppName {
		s.planner.update(s.input())
		return sortedKeys(s.planner.due)
	}
	s.change(func(d *cluster.Draft) { d.PutToken(cluster.Token{ID: "t"}) })
	if got := due(); len(got) > 0 {
		t.Errorf("a new token makes %v due", got)
	}
	s.scale("blog", "web", 2)
	if got := due(); !slices.Equal(got, []cluster.AppName{"blog"}) {
		t.Errorf("scaling blog makes %v due", got)
	}
}

// The zone index and the cache of explanations give the same results as a scan of all hosts.
func TestIndexedPlacementEqualsAScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := drawWorld(t)
		for range 6 {
			g := drawGroup(t, w)
			for range rapid.IntRange(1, 6).Draw(t, "replicas") {
				got, want := w.choose(g), scanForHost(w, g)
				if got != want {
					t.Fatalf("chose host %d, a scan finds %d", got, want)
				}
				if got, want := w.explain(g), explainHosts(w.hosts, g.demand, g.spread); !slices.Equal(got, want) {
					t.Fatalf("the reasons are %q, a scan finds %q", got, want)
				}
				if got >= 0 {
					w.take(g, got)
				}
			}
			if got, want := sortedKeys(g.spread.inZone), scanForZones(w, g); !slices.Equal(got, want) {
				t.Fatalf("the live zones are %q, a scan finds %q", got, want)
			}
		}
	})
}

func drawWorld(t *rapid.T) *world {
	d, busy := (&cluster.State{}).Draft(1), map[cluster.NodeID]bool{}
	for i := range rapid.IntRange(1, 16).Draw(t, "nodes") {
		flaw := rapid.IntRange(0, 7).Draw(t, "flaw")
		n := cluster.Node{
			ID: cluster.NodeID(fmt.Sprint("n", i)), Zone: rapid.SampledFrom([]string{"a", "b", ""}).Draw(t, "zone"),
			Apps: true, State: cluster.NodeUp, Cordoned: flaw == 7, Labels: map[string]string{"disk": fmt.Sprint(flaw % 2)},
			MemoryBytes: rapid.Int64Range(1, 4).Draw(t, "memory") * mib, CPUMilli: rapid.Int64Range(1, 3).Draw(t, "CPU"),
		}
		busy[n.ID] = flaw == 6
		d.PutNode(n)
	}
	w := newWorld(d.State())
	w.busy = busy
	return w
}

func drawGroup(t *rapid.T, w *world) *group {
	g, some := &group{}, rapid.SampledFrom(w.hosts).Draw(t, "host").node.ID
	g.demand.MemoryBytes, g.demand.CPUMilli = rapid.Int64Range(1, 3).Draw(t, "memory")*mib, rapid.Int64Range(0, 1).Draw(t, "CPU")
	switch rapid.IntRange(0, 6).Draw(t, "kind") {
	case 3:
		g.demand.pin, g.demand.pinned = some, "pinned"
	case 4:
		g.demand.where = []cluster.Constraint{{Key: "disk", Value: "1", Not: rapid.Bool().Draw(t, "not")}}
	case 5:
		g.balking = map[cluster.NodeID]bool{some: true}
	case 6:
		g.hostsGuests = true
	}
	return g
}

func scanForHost(w *world, g *group) int {
	best := -1
	for i := range w.hosts {
		h := &w.hosts[i]
		if !g.spread.refuses(h.node.Zone, g.spread.least()) && refused(h, g.demand) == nil && (best < 0 || w.better(g, i, best)) {
			best = i
		}
	}
	return best
}

func scanForZones(w *world, g *group) []string {
	zones := map[bool]map[string]bool{false: {}, true: {}} // by whether the host balks
	for i, h := range w.hosts {
		if w.fitsIfEmpty(i, g.demand) {
			zones[g.balking[h.node.ID]][h.node.Zone] = true
		}
	}
	return slices.Sorted(maps.Keys(zones[len(zones[false]) == 0]))
}
