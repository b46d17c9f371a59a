package scheduler

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

// upgradeState has the servers s1 to s3 and the agents a1, b1 and a2. The leader is s1.
func upgradeState(change func(d *cluster.Draft, nodes map[string]*cluster.Node)) *cluster.State {
	d, nodes := new(cluster.State).Draft(1), map[string]*cluster.Node{}
	for _, name := range []string{"s1", "s2", "s3", "a1", "b1", "a2"} {
		nodes[name] = &cluster.Node{ID: cluster.NodeID(name), Name: name, Zone: name[:1], Server: name[0] == 's',
			State: cluster.NodeUp, Version: "old"}
	}
	change(d, nodes)
	for _, n := range nodes {
		d.PutNode(*n)
	}
	return d.State()
}

// walkUpgrade upgrades all nodes that may be, and returns the steps.
func walkUpgrade(st *cluster.State, each func(*cluster.State, []*cluster.Node)) (steps []string) {
	for {
		step := NextUpgradeStep(st, "new", "s1")
		if step.Wait != "" {
			return append(steps, step.Wait)
		}
		if len(step.Nodes) == 0 {
			return steps
		}
		each(st, step.Nodes)
		d := st.Draft(st.Index() + 1)
		for _, n := range step.Nodes {
			next := *n
			next.Version = "new"
			d.PutNode(next)
			steps = append(steps, n.Name)
		}
		st = d.State()
	}
}

func TestUpgradeOrder(t *testing.T) {
	type nodes = map[string]*cluster.Node
	for want, change := range map[string]func(*cluster.Draft, nodes){
		"s2 s3 s1 a1 a2 b1":     func(*cluster.Draft, nodes) {},
		"s3 s1 a2 b1":           func(_ *cluster.Draft, n nodes) { n["s2"].Version, n["a1"].State = "new", cluster.NodeDown },
		"server s3 is down":     func(_ *cluster.Draft, n nodes) { n["s3"].State = cluster.NodeDown },
		"node b1 is restarting": func(_ *cluster.Draft, n nodes) { n["b1"].Restart = &cluster.PlannedRestart{} },
		"database db is failing over": func(d *cluster.Draft, _ nodes) {
			d.PutApp(cluster.App{Name: "db", Pair: &cluster.Pair{Phase: cluster.PairFencing}})
		},
		"s2 node s3 is building shop": func(d *cluster.Draft, n nodes) {
			d.PutApp(cluster.App{Name: "shop"})
			d.PutBuild(cluster.Build{ID: "b-1", App: "shop", State: cluster.BuildRunning, Builders: []cluster.Builder{{Node: n["s3"].ID, Name: "s3"}}})
		},
		"s2 s3 the leader is building shop": func(d *cluster.Draft, _ nodes) {
			d.PutApp(cluster.App{Name: "shop"})
			d.PutBuild(cluster.Build{ID: "b-1", App: "shop", State: cluster.BuildRunning})
		},
	} {
		steps := walkUpgrade(upgradeState(change), func(*cluster.State, []*cluster.Node) {})
		if got := strings.Join(steps, " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAgentsRestartTogetherOnlyIfNoAppNotices(t *testing.T) {
	largest := 0
	rapid.Check(t, func(rt *rapid.T) {
		agents := rapid.IntRange(1, 45).Draw(rt, "agents")
		st := upgradeState(func(d *cluster.Draft, nodes map[string]*cluster.Node) {
			for i := range agents {
				name := fmt.Sprint("n", i)
				nodes[name] = &cluster.Node{ID: cluster.NodeID(name), Name: name, State: cluster.NodeUp,
					Zone: rapid.SampledFrom([]string{"a", "a", "a", "b"}).Draw(rt, "zone"), Router: rapid.Bool().Draw(rt, "router")}
				d.PutAllocation(cluster.Allocation{ID: cluster.AllocationID(fmt.Sprint("a-", i)), Node: cluster.NodeID(name),
					App: cluster.AppName(fmt.Sprint("app", rapid.IntRange(0, 5).Draw(rt, "app")))})
			}
		})
		first := true
		steps := walkUpgrade(st, func(st *cluster.State, batch []*cluster.Node) {
			var shared []string
			for _, n := range batch {
				if n.Zone != batch[0].Zone || (n.Server || first) && len(batch) > 1 {
					rt.Fatalf("%s restarts together with %s", n.Name, batch[0].Name)
				}
				for _, a := range st.AllocationsOn(n.ID) {
					shared = append(shared, string(a.App))
				}
				if n.Router {
					shared = append(shared, "router")
				}
			}
			slices.Sort(shared)
			if len(slices.Compact(slices.Clone(shared))) != len(shared) {
				rt.Fatalf("one batch has %v", shared)
			}
			first, largest = first && batch[0].Server, max(largest, len(batch))
		})
		if len(steps) != agents+6 {
			rt.Fatalf("%d of %d nodes were upgraded", len(steps), agents+6)
		}
	})
	if largest < 2 {
		t.Error("no batch had more than one node")
	}
}

func TestLaterBuildsDoNotDelayAnUpgradeForever(t *testing.T) {
	st := upgradeState(func(d *cluster.Draft, n map[string]*cluster.Node) {
		u := &cluster.RollingUpgrade{}
		d.PutRollingUpgrade(u)
		d.PutApp(cluster.App{Name: "shop"})
		d.PutBuild(cluster.Build{ID: "b-1", App: "shop", State: cluster.BuildRunning, CreatedAt: u.StartedAt.Add(2 * buildsDelay),
			Builders: []cluster.Builder{{Node: n["s3"].ID}}})
	})
	if got := strings.Join(walkUpgrade(st, func(*cluster.State, []*cluster.Node) {}), " "); strings.Contains(got, "building") {
		t.Errorf("the steps are %s", got)
	}
}
