package scheduler

import (
	"fmt"
	"testing"
	"time"

	"paas/cluster"
)

func (s *sim) deployStopFirst(app cluster.AppName, how fate, t cluster.ProcessType, needs int64) cluster.DeploymentID {
	p := process(needs)
	p.StopFirst = true
	return s.deployRelease(app, how, cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{t: p}})
}

// watchSlots lets time pass. It fails if a slot has two replicas, or if fewer than least are healthy.
func (s *sim) watchSlots(app cluster.AppName, least int) {
	s.t.Helper()
	for range 400 {
		s.tick(time.Second)
		taken, healthy := map[int]bool{}, 0
		for a := range s.state.AllocationsOf(app) {
			if !a.Live() {
				continue
			}
			if taken[a.Slot] {
				s.t.Fatalf("%s runs twice\n%s", a.Instance(), s.dump())
			}
			taken[a.Slot] = true
			if a.Observed.State == cluster.AllocationHealthy {
				healthy++
			}
		}
		if healthy < least {
			s.t.Fatalf("only %d replicas are healthy\n%s", healthy, s.dump())
		}
	}
}

func TestStopFirstNeverRunsASlotTwice(t *testing.T) {
	changes := []string{"deploy", "crash", "no image", "unhealthy", "restart", "drain", "start first", "too large"}
	for _, change := range changes {
		for _, typ := range []cluster.ProcessType{"web", "bot"} {
			for n := 1; n <= 3; n++ {
				t.Run(fmt.Sprintf("%s/%s=%d", change, typ, n), func(t *testing.T) { checkStopFirst(t, change, typ, n) })
			}
		}
	}
}

// checkStopFirst applies a change to n replicas that stop first, and watches their replacement.
func checkStopFirst(t *testing.T, change string, typ cluster.ProcessType, n int) {
	s := newSim(t)
	s.node("h1", "a")
	s.node("h2", "a")
	app := s.app("blog", formation{typ: n})
	s.deployStopFirst(app, fine, typ, 100)
	s.settle()
	want := cluster.ReleaseVersion(1)
	switch change {
	case "deploy":
		s.deployStopFirst(app, fine, typ, 100)
		want = 2
	case "crash":
		s.deployStopFirst(app, crashes, typ, 100)
	case "no image":
		s.deployStopFirst(app, hasNoImage, typ, 100)
	case "unhealthy":
		s.deployStopFirst(app, neverPasses, typ, 100)
	case "restart":
		s.restart(app, typ)
	case "drain":
		s.set("h1", draining)
	case "start first":
		s.deploy(app, fine, typ)
		want = 2
	case "too large": // it fits nowhere, so nothing stops
		s.deployStopFirst(app, fine, typ, 5000)
		s.watchSlots(app, n)
	default:
		t.Fatalf("unknown change %q", change)
	}
	s.watchSlots(app, n-1)
	record, _ := s.state.App(app)
	for a := range s.state.AllocationsOf(app) {
		node, _ := s.state.Node(a.Node)
		if a.Live() && (a.Release != want || a.Generation != record.Generation[typ] || node.Draining) {
			t.Fatalf("%s was not replaced\n%s", a.Instance(), s.dump())
		}
	}
	s.watchSlots(app, n)
}

func TestStopFirstReplacesReplicasOfANodeThatIsDown(t *testing.T) {
	s := newSim(t)
	s.node("h1", "a")
	app := s.app("blog", formation{"bot": 1})
	s.deployStopFirst(app, fine, "bot", 100)
	s.settle()
	s.node("h2", "a")
	s.set("h1", down)
	s.until("the bot runs on h2", func() bool { return s.where(app)["h2"] == 1 })
}

func TestVariantsRunOnNodesOfTheirArchitecture(t *testing.T) {
	s := newSim(t)
	s.node("intel", "a")
	s.node("arm", "a", func(n *cluster.Node) { n.Arch = "arm64" })
	s.node("risc", "a", func(n *cluster.Node) { n.Arch = "riscv64" })
	app := s.app("blog", formation{"web": 4})
	s.deployRelease(app, fine, cluster.Release{Image: cluster.Image{Arch: "amd64"}, Variants: []cluster.Image{{Arch: "arm64"}},
		Processes: map[cluster.ProcessType]cluster.Process{"web": process(100)}})
	s.settle()
	if at := s.where(app); at["intel"] != 2 || at["arm"] != 2 {
		t.Errorf("placed on %v", at)
	}
}
