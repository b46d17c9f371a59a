package whatif

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/scheduler"
)

// drawWorld returns a settled cluster, which may be too small for its apps.
func drawWorld(t *rapid.T, minNodes, maxNodes int) *world {
	w := newWorld("abc" + rapid.StringOfN(rapid.RuneFrom([]rune("abcd")), minNodes-3, maxNodes-3, -1).Draw(t, "zones"))
	nodes := slices.Collect(w.State().Nodes())
	for _, n := range nodes {
		w.editNode(n.ID, func(n *cluster.Node) {
			n.MemoryBytes, n.Cordoned = rapid.Int64Range(1, 4).Draw(t, "size")<<29, rapid.IntRange(0, 9).Draw(t, "cordon") == 5
		})
	}
	for i := range rapid.IntRange(1, 8).Draw(t, "apps") {
		name, p := cluster.AppName(fmt.Sprint("app", i)), sized(100*rapid.IntRange(1, 7).Draw(t, "memory"))
		replicas, node := rapid.IntRange(1, len(nodes)).Draw(t, "replicas"), rapid.SampledFrom(nodes).Draw(t, "node")
		switch rapid.IntRange(0, 8).Draw(t, "kind") {
		case 3:
			replicas = 1
			w.volume(name, "data", "web", node.ID)
		case 4:
			p.Constraints = []cluster.Constraint{{Key: "zone", Value: node.Zone}}
		case 5:
			p.CPUMilli = 1500
		case 6:
			p.StopFirst = true
		}
		w.web(name, replicas, 0)
		w.release(name, 1, p, "web")
	}
	w.settle()
	return w
}

func TestOnePlanPredictsWhatTheStoreAcceptsInTheEnd(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := drawWorld(t, 3, 9).input()
		b := newBaseline(in, nil)
		try, _ := b.candidates(rapid.SampledFrom(cluster.LossKinds()).Draw(t, "kind"))
		for _, c := range try {
			l := b.lose(c.title, c.nodes)
			after := newBaseline(Input{State: Without(in.State, c.nodes, in.Now), Now: in.Now}, nil)
			for p := range b.slots {
				got := b.forecast(p, nil, nil)
				if x := l.apps[p.app]; x != nil {
					got = x.Processes[0]
				}
				if want := after.forecast(p, nil, nil); !slices.Equal(got.Missing, want.Missing) {
					t.Fatalf("without %s: got %+v, want %+v", c.title, got, want)
				}
			}
		}
	})
}

func TestReplaceableNodesLoseNoReplica(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := newBaseline(drawWorld(t, 3, 12).input(), nil)
		for id := range scheduler.Replaceable(b.st) {
			n, _ := b.st.Node(id)
			plan := scheduler.Compute(inputAt(Without(b.st, []*cluster.Node{n}, b.now), b.now))
			for _, u := range plan.Unplaced {
				if p := (process{u.App, u.Type}); b.slots[p][u.Slot-1] == id && len(b.st.AttachedTo(u.App, u.Type)) == 0 {
					t.Fatalf("without %s: %+v", id, u)
				}
			}
		}
	})
}

func TestTheSearchMissesNoHarmfulNodeWithoutSayingSo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := drawWorld(t, maxTrials-2, maxTrials+10).input()
		b := newBaseline(in, nil)
		worst := b.worstLoss(cluster.LossNode)
		if v := Judge(in); slices.Contains(v.Survives, cluster.LossNode) != worst.survives() {
			t.Fatalf("the verdict %+v contradicts %s", v, worst.title)
		}
		for n := range b.st.Nodes() {
			l := b.lose(n.Name, []*cluster.Node{n})
			if worst.untried == 0 && !l.survives() && slices.Compare(l.severity(), worst.severity()) > 0 {
				t.Fatalf("%s is worse than %s", n.Name, worst.title)
			}
		}
	})
}

func TestPredictionsRepeatAndChangeNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := drawWorld(t, 3, 9)
		first, err := w.ask("")
		_, _ = w.ask("add count=2,zone=e scale app0=9") // it is refused if app0 has a volume
		if second, _ := w.ask(""); err != nil || !reflect.DeepEqual(first, second) {
			t.Fatalf("%+v became %+v; %v", first, second, err)
		}
	})
}
