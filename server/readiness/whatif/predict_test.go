package whatif

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/scale"
)

func TestPredictions(t *testing.T) {
	web := func(replicas, mib int) func(*world) { return func(w *world) { w.web("shop", replicas, mib) } }
	pair := func(p cluster.Pair) func(*world) { return func(w *world) { w.database(&p) } }
	database := func(then func(*world)) func(*world) { return func(w *world) { w.database(nil); then(w) } }
	inSync, alone := pair(cluster.Pair{Phase: cluster.PairInSync}), pair(cluster.Pair{Phase: cluster.PairAlone})
	asleep := func(w *world) {
		w.web("shop", 0, 64)
		w.editApp("shop", func(a *cluster.App) { a.Autoscale = map[cluster.ProcessType]cluster.Autoscale{"web": {Max: 2}} })
	}
	bucket := func(w *world) {
		w.PutBackupSettings(&cluster.BackupSettings{Bucket: &cluster.Bucket{URL: "https://s3.example.com/b"}})
		w.copies, w.state = map[cluster.NodeID]time.Duration{"h1": 0, "": 5 * time.Minute}, &api.StateBackup{At: scale.Now().Add(-3 * time.Minute)}
	}
	grown := func(w *world) {
		w.web("shop", 6, 512)
		w.release("shop", 1, sized(512).With(cluster.ManualSettings{ReservedBytes: 32 << 20}), "web")
		w.settle()
		for found := range w.State().Allocations() {
			a := *found
			a.Observed.UsedBytes, a.Observed.Restarts = 400<<20, 1
			w.PutAllocation(a)
		}
	}
	viewer := database(func(w *world) { bucket(w); w.rights.Role = cluster.RoleViewer })
	for name, c := range map[string]struct {
		zones string
		build func(*world)
		flags string
		want  string // parts of the report, separated by |; those after a ! must be absent
	}{
		"enough room":            {"abc", web(3, 400), "lose zone=b", "the cluster survives|shop recovers|!paas"},
		"no room":                {"abc", web(6, 400), "lose zone=b", "1 app shrinks, 800 MiB of memory|web has 4 of 6|--add zone=a"},
		"more use than reserved": {"abc", grown, "lose zone=b", "1 app shrinks, 800 MiB of memory|web has 4 of 6"},
		"a full zone":            {"abcaa", web(6, 400), "lose zone=b", "web has 5 of 6|zones uneven|!: down|--add zone=c"},
		"the advice helps":       {"abcaa", web(6, 400), "lose zone=b add zone=c", "the cluster survives|1 agent with 1 GiB in zone c"},
		"one replica":            {"abc", web(1, 64), "", "the cluster survives|shop restarts|paas scale web=2 -a shop"},
		"no quorum":              {"aab", web(2, 64), "lose zone=a", "the quorum is lost|1 of 2 replicas: nothing is rescheduled|!of memory"},
		"overlapping nodes":      {"abc", web(3, 64), "lose zone=a lose node=h1", "zone a and node h1|{3 2 true 3 2}"},
		"the worst zone":         {"abb", web(3, 64), "", "node 0 true|zone b zone 0 false"},
		"one zone":               {"aaa", web(3, 64), "", "!zone a"},
		"a scale that fits":      {"abc", web(3, 400), "scale shop=6", "{shop web 6 6 [] }|shop shrinks"},
		"too many replicas":      {"abc", web(3, 400), "scale shop/web=7", "419430400 [{shop web 7 6 [7]"},
		"new servers":            {"a", web(2, 64), "add count=2,role=server", "the cluster survives|shop recovers"},
		"autoscaled":             {"abc", asleep, "scale shop=5", "{shop web 5 5"},
		"asleep, no quorum":      {"aab", asleep, "lose zone=a", "shop stops it cannot wake up"},
		"asleep, no volume":      {"abc", func(w *world) { asleep(w); w.volume("shop", "data", "web", "h3") }, "", "node h3|cannot wake up: volume"},
		"a learner":              {"abc", func(w *world) { w.learners = []cluster.NodeID{"h3"} }, "lose node=h1", "the quorum is lost"},
		"a server is down": {"abc", func(w *world) { w.editNode("h3", func(n *cluster.Node) { n.State = cluster.NodeDown }) },
			"lose node=h1 lose node=h3", "{3 1 false 3 1}|bring back"},
		"the last router": {"abc", func(w *world) {
			w.web("shop", 3, 64)
			w.editNode("h1", func(n *cluster.Node) { n.Router = false })
			w.editNode("h2", func(n *cluster.Node) { n.Router = false })
		}, "", "node h3|shop unreachable|run a router"},
		"a volume": {"abc", func(w *world) { w.web("shop", 1, 64); w.volume("shop", "data", "web", "h2") }, "",
			"node h2|shop stops|volume data is lost|it has no backups|paas volumes backup data -a shop|!of memory"},
		"a replaced replica that lingers": {"abc", func(w *world) {
			w.web("shop", 5, 400)
			w.settle()
			double := *w.State().AllocationsOn("h1")[0]
			double.ID, double.Node, double.Attempt = "a-99", "h3", 2
			w.PutAllocation(double)
			w.web("shop", 6, 400)
		}, "lose node=h1", "{shop web 6 5 [6]|web has 4 of 6"},
		"a moved replica that lingers": {"aabbcc", func(w *world) {
			w.web("shop", 5, 600)
			for _, id := range []cluster.NodeID{"h2", "h6"} {
				w.editNode(id, func(n *cluster.Node) { n.Cordoned = true })
			}
			w.settle()
			w.editNode("h2", func(n *cluster.Node) { n.Cordoned, n.MemoryBytes = false, 2<<30 })
			moved := *w.State().AllocationsOn("h5")[0]
			moved.ID, moved.Node, moved.Attempt, moved.Moves, moved.HealthyAt = "a-99", "h2", 2, moved.ID, scale.Now()
			w.PutAllocation(moved)
			w.web("shop", 8, 600)
		}, "lose node=h6", "{shop web 8 4 [5 6 7 8]"},
		"a temporary app": {"abc", func(w *world) {
			w.web("shop", 6, 400)
			w.editApp("shop", func(a *cluster.App) { a.Child = &cluster.Child{} })
		}, "", "the cluster survives|shop shrinks|!paas"},
		"a database": {"abc", database(func(w *world) {
			w.web("front", 3, 64)
			w.link("front", "shop")
			w.link("shop", "front")
			w.copies = map[cluster.NodeID]time.Duration{"h1": 0, "h2": 7 * time.Minute}
		}), "", "db stops|shop stops its database stops: db|front degraded|the last 7 min|standby db on"},
		"a database elsewhere": {"abc", database(bucket), "lose node=h3", "db survives|!restore"},
		"a cache": {"abc", database(func(w *world) { w.editApp("db", func(a *cluster.App) { a.Service.Cache = true }) }), "",
			"shop degraded|!all data"},
		"a failover":             {"abc", inSync, "lose node=h1", "the cluster survives|db fails-over|may lack|!all data"},
		"a synchronous failover": {"abc", pair(cluster.Pair{Phase: cluster.PairInSync, Sync: true}), "", "with every commit"},
		"a paused failover":      {"abc", pair(cluster.Pair{Phase: cluster.PairInSync, Paused: true}), "", "db stops|--resume|!all data"},
		"a standby behind":       {"abc", alone, "", "not in sync|all data is lost"},
		"a lost standby":         {"abc", inSync, "lose node=h2", "the cluster survives|continues without"},
		"both members":           {"aab", inSync, "lose zone=a", "both the primary|all data is lost"},
		"no quorum to fail over": {"ab", inSync, "lose node=h1", "cannot take over without a quorum"},
		"no lease":               {"ab", inSync, "lose node=h2", "cannot renew its lease|shop stops"},
		"no lease is needed":     {"ab", alone, "lose node=h2", "db survives"},
		"one server":             {"a", database(func(*world) {}), "", "no server is left|no backup is stored elsewhere|storage set"},
		"one server, a bucket":   {"a", database(bucket), "", "s3.example.com|never been read|backed up 3 min ago|last 5 min|storage key"},
		"no owner":               {"a", viewer, "", "backed up|!s3.example.com|!key"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(c.zones)
			c.build(w)
			w.settle()
			out, err := w.ask(c.flags)
			if err != nil {
				t.Fatal(err)
			}
			got := fmt.Sprint(out.Capacity, out.Losses, out.Bucket, out.Advice)
			for part := range strings.SplitSeq(c.want, "|") {
				if text, absent := strings.CutPrefix(part, "!"); strings.Contains(got, text) == absent {
					t.Errorf("want %q in %s", part, got)
				}
			}
		})
	}
}

func TestBadScenariosNameTheValueAndTheRule(t *testing.T) {
	w := newWorld("abc")
	w.database(nil)
	w.PutApp(cluster.App{Name: "new"})
	for flags, want := range map[string]string{
		"lose h2": `"h2"|node=NAME`, "lose zone=": `"zone="|zone=NAME`, "lose zone=x": `"x"|a, b, c`, "lose node=h9": `"h9"`,
		"add 2": `"2"|KEY=VALUE`, "add ,": "KEY=VALUE", "add count=0": "count=0|1 to 1000", "add memory=8": "memory=8|unit",
		"add memory=9999999T": "64T", "add zone=A": "zone=A|lower-case", "add role=x": "role=x|agent", "add like=h9": `"h9"`,
		"add zone=a,zone=b": "once", "add count=1000 add count=1": "in all", strings.Repeat("lose zone=a ", 101): "101|100",
		"scale shop": `"shop"|APP=COUNT`, "scale shop=-1": "0 to 1000", "scale shop=1 scale shop/web=2": "once",
		"scale blog=1": `"blog"`, "scale shop/cron=1": "cron", "scale db=2": "database", "scale new=2": "no release",
	} {
		_, err := w.ask(flags)
		for part := range strings.SplitSeq(want, "|") {
			if err == nil || !strings.Contains(err.Error(), part) {
				t.Errorf("%s: got %v, want %s", flags, err, part)
			}
		}
	}
}

func FuzzScenario(f *testing.F) {
	f.Add("lose zone=a add count=2,memory=1G,like=h1 scale shop/web=3")
	f.Fuzz(func(t *testing.T, flags string) {
		w := newWorld("abc")
		w.database(nil)
		refusals := []cluster.Kind{cluster.KindInvalid, cluster.KindNotFound, cluster.KindConflict}
		if _, err := w.ask(flags); err != nil && !slices.Contains(refusals, cluster.KindOf(err)) {
			t.Error(err)
		}
	})
}

func TestDeploymentsAndTemporaryAppsLeaveTheVerdict(t *testing.T) {
	w := newWorld("abc")
	w.web("shop", 4, 500)
	w.settle()
	w.release("shop", 2, sized(500), "web")
	w.PutDeployment(cluster.Deployment{ID: "d-99", App: "shop", Release: 2, State: cluster.DeploymentRolling, ProgressAt: scale.Now()})
	w.web("review", 1, 500)
	w.editApp("review", func(a *cluster.App) { a.Child = &cluster.Child{} })
	st, _ := Place(w.State(), scale.Now())
	if n := len(slices.Collect(st.Allocations())); n != 6 {
		t.Fatalf("%d replicas do not fill the cluster", n)
	}
	if v := Judge(Input{State: st, Now: scale.Now()}); len(v.Survives) != 2 || v.Empty || v.Incomplete {
		t.Errorf("got %+v", v)
	}
}

func BenchmarkScaleWhatIf(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		withServers := func(st *cluster.State) *world {
			w := &world{Draft: st.Draft(st.Index() + 1), rights: cluster.Rights{Role: cluster.RoleOwner}}
			for i := range minServers {
				w.editNode(scale.NodeID(i), func(n *cluster.Node) { n.Server = true })
			}
			return w
		}
		w := withServers(scale.InUse(size))
		for _, c := range [][2]string{{"node", "lose node=host-7"}, {"zone", "lose zone=b"}, {"worst", ""},
			{"growth", "add count=10 scale app-00001=500 lose zone=b"}} {
			b.Run(c[0], func(b *testing.B) {
				scale.Measure(b, func() {
					if _, err := w.ask(c[1]); err != nil {
						b.Fatal(err)
					}
				})
			})
		}
		b.Run("alert", func(b *testing.B) { // a cluster that survives costs the most
			in := withServers(scale.Settled(size)).input()
			scale.Measure(b, func() {
				if v := Judge(in); len(v.Survives) != 2 {
					b.Fatalf("got %+v", v)
				}
			})
		})
	})
}
