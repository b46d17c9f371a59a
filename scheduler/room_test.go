package scheduler

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

// full is a node that the replicas of one settled app fill.
func full(t *testing.T, replicas int) *sim {
	t.Helper()
	s := newSim(t)
	s.node("n1", "a", memory(int64(replicas)*100))
	s.app("blog", formation{"web": replicas})
	s.deploy("blog", fine, "web")
	s.settle()
	return s
}

// serves counts the replicas of an app that reliably serve.
func (s *sim) serves(app cluster.AppName) int {
	n := 0
	for a := range s.state.AllocationsOf(app) {
		if s.asked(a) {
			n++
		}
	}
	return n
}

func TestUpdateOfAFullNodeKeepsHalfServing(t *testing.T) {
	for replicas, least := range map[int]int{1: 0, 2: 1, 3: 2, 4: 3, 18: 13} { // surge of 18 is 5
		for name, update := range map[string]func(*sim){
			"deploy":  func(s *sim) { s.deploy("blog", fine, "web") },
			"restart": func(s *sim) { s.restart("blog", "web") },
		} {
			t.Run(fmt.Sprint(name, replicas), func(t *testing.T) {
				s := full(t, replicas)
				update(s)
				lowest := replicas
				s.until("updated", func() bool {
					lowest = min(lowest, s.serves("blog"))
					if len(s.last.Unplaced) > 0 { // users would see the update as stuck
						t.Errorf("a replica that waits its turn fits nowhere: %+v", s.last.Unplaced)
					}
					done := true
					for a := range s.state.AllocationsOf("blog") {
						done = done && a.Attempt == 2 && a.Observed.State == cluster.AllocationHealthy
					}
					return done && s.state.ActiveDeployment("blog") == nil
				})
				if lowest != least {
					t.Errorf("at the lowest %d of %d served, want %d", lowest, replicas, least)
				}
			})
		}
	}
}

// A bad release on a full node costs the old one its place, which it gets back.
func TestFailedUpdateOfAFullNodeGoesBack(t *testing.T) {
	for _, how := range []fate{crashes, neverPasses, hasNoImage, staysStarting} {
		s := full(t, 1)
		d := s.deploy("blog", how, "web")
		s.settle()
		if got := s.deployment(d); got.State != cluster.DeploymentFailed {
			t.Fatalf("deployment is %s", got.State)
		}
		wantRuns(t, s, "web.1 v1")
	}
}

// Capacity that an update frees is not given to other apps, however long they have waited.
func TestUpdateKeepsFreedCapacity(t *testing.T) {
	s := full(t, 2)
	lost := s.node("n2", "a", memory(100))
	s.app("older", formation{"web": 1})
	s.deploy("older", fine, "web")
	s.settle()
	s.set(lost, down)
	s.now = s.now.Add(time.Minute)
	s.decide()
	s.deploy("blog", fine, "web")
	s.settle()
	wantRuns(t, s, "web.1 v2", "web.2 v2")
}

// A node drain alone stops nothing: a running replica is worth more than an empty node.
func TestNoRoomIsMadeForADrain(t *testing.T) {
	s := full(t, 2)
	s.node("n2", "a", memory(50))
	s.set("n1", draining)
	if p := s.decide(); !p.Empty() {
		t.Fatalf("plan is %+v", p)
	}
}

// A host with 2 GiB and two cores has 1792 MiB for apps.
func TestAHundredStaticSitesFitOnASmallHost(t *testing.T) {
	s := newSim(t)
	s.node("n1", "a", memory(1792), func(n *cluster.Node) { n.CPUMilli = 1800 })
	site := cluster.Process{MemoryBytes: 64 * mib, ReservedBytes: 16 * mib, CPUMilli: cluster.DefaultCPUMilli}
	for version := range 2 { // all of them are updated at the same time
		for i := range 100 {
			name := cluster.AppName(fmt.Sprint("site", i))
			if version == 0 {
				s.app(name, formation{"web": 1})
			}
			s.deployRelease(name, fine, cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{"web": site}})
		}
		s.settle()
	}
	for a := range s.state.Apps() {
		if a.Current != 2 || s.serves(a.Name) != 1 {
			t.Fatalf("%s serves %s with %d replicas", a.Name, a.Current, s.serves(a.Name))
		}
	}
}

// TestUpdatesAlwaysFinish fills a cluster with apps of any size until no more
// fits, then updates all of them at the same time.
func TestUpdatesAlwaysFinish(t *testing.T) {
	yielded := 0
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t)
		zones := rapid.IntRange(1, 3).Draw(t, "zones")
		for i := range rapid.IntRange(1, 4).Draw(t, "nodes") {
			s.node(fmt.Sprint("n", i), fmt.Sprint("z", i%zones), memory(int64(rapid.IntRange(1, 10).Draw(t, "memory"))*100))
		}
		sizes := map[cluster.AppName]int64{}
		update := func(name cluster.AppName) {
			s.deployRelease(name, fine, cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{"web": process(sizes[name])}})
		}
		for i := range rapid.IntRange(1, 5).Draw(t, "apps") {
			name := s.app(cluster.AppName(fmt.Sprint("app", i)), formation{"web": 1})
			sizes[name] = int64(rapid.IntRange(1, 3).Draw(t, "size")) * 50
			update(name)
			s.settle()
			for n := 2; s.state.ActiveDeployment(name) == nil && n <= rapid.IntRange(1, 8).Draw(t, "replicas") &&
				len(Fit(s.state, name, formation{"web": n})) == 0; n++ {
				s.scale(name, "web", n)
				s.settle()
			}
		}
		running := map[cluster.AppName]int{}
		for name := range sizes {
			running[name] = len(s.run(name))
		}
		for a := range s.state.Apps() {
			if running[a.Name] > 0 {
				update(a.Name)
			}
		}
		for range 3000 {
			before := s.state.Index()
			if p := s.tick(100 * time.Millisecond); s.state.Index() == before && p.Next.IsZero() {
				break // nothing changed, and nothing is waited for
			}
			for name, n := range running {
				if n > 1 && s.serves(name) == 0 {
					t.Fatalf("none of %d replicas of %s serves\n%s", n, name, s.dump())
				}
			}
		}
		for a := range s.state.Apps() {
			if running[a.Name] == 0 {
				continue
			}
			if r, err := s.state.Release(a.Name, a.Latest); err != nil || r.State != cluster.ReleaseSucceeded ||
				len(s.run(a.Name)) != running[a.Name] {
				t.Fatalf("the update of %s did not end well: %+v, runs %v of %d\n%s", a.Name, s.state.ActiveDeployment(a.Name),
					s.run(a.Name), running[a.Name], s.dump())
			}
		}
		yielded += s.yielded
	})
	if yielded == 0 {
		t.Error("no replica ever made room: the clusters are not full")
	}
}
