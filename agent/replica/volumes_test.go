package replica

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/api/mesh"
	"paas/cluster"
)

// keeping is an assignment with a volume.
func keeping(id cluster.AllocationID, command ...string) mesh.Assignment {
	a := enginetest.Assignment(id, command...)
	a.Mounts = []cluster.Mount{{Volume: "vol-1", Name: "data", Path: "/data", Fresh: true}}
	return a
}

// alone fails if two containers ever ran with one volume.
func (n *node) alone() {
	n.t.Helper()
	n.fake.Mu.Lock()
	defer n.fake.Mu.Unlock()
	if len(n.fake.Shared) > 0 {
		n.t.Errorf("one volume at a time had %v", n.fake.Shared)
	}
}

func (n *node) has(v cluster.VolumeID) bool {
	n.fake.Mu.Lock()
	defer n.fake.Mu.Unlock()
	return n.fake.Volumes[v]
}

// An app that was destroyed and made anew while its node was away has no allocation
// for what still runs here.
func TestNobodyStartsWithAVolumeThatSomebodyElseHas(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf(keeping("a-1", enginetest.IgnoreTERM()...)))
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		n.saw("0s starting c1", "0s healthy c1")
		n.m.Assign(enginetest.SetOf(keeping("a-2", enginetest.Sleep()...)))
		time.Sleep(time.Minute)
		n.saw("1m0s stopping c1", "1m30s stopped c1", "1m30s starting c2", "1m30s healthy c2")
		n.alone()
	})
}

// Neither does one whose agent died with the memory of what it had started.
func TestAContainerThatNobodyKnowsIsEndedBeforeItsVolumeIsUsed(t *testing.T) {
	inBubble(t, func(n *node) {
		old := engine.Spec{Cluster: "c0ffee", Assignment: keeping("a-1", enginetest.IgnoreTERM()...)}
		id, err := n.fake.Create(t.Context(), old)
		if err == nil {
			err = n.fake.Start(t.Context(), id)
		}
		if err != nil {
			t.Fatal(err)
		}
		n.begin(enginetest.SetOf(keeping("a-2", enginetest.Sleep()...)))
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		n.saw("30s starting c2", "30s healthy c2")
		n.alone()
	})
}

// A restart of the agent adopts a replica with a volume like any other.
func TestARestartOfTheAgentLeavesVolumesWhereTheyAre(t *testing.T) {
	inBubble(t, func(n *node) {
		set := enginetest.SetOf(keeping("a-1", enginetest.Sleep()...))
		n.begin(set)
		synctest.Wait()
		n.stop()
		n.begin(set)
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		n.saw("0s starting c1", "0s healthy c1")
		n.fake.Kill("c1", 1)
		time.Sleep(10 * time.Second)
		n.saw("1m0s backoff c1 exited with code 1 after 1m0s", "1m1s starting c2 exited with code 1 after 1m0s", "1m1s healthy c2 crashed before: exited with code 1 after 1m0s")
		n.alone()
	})
}

func TestOnlyVolumesThatAreNamedAreDestroyedAndAfterTheirLastUser(t *testing.T) {
	inBubble(t, func(n *node) {
		a := keeping("a-1", enginetest.IgnoreTERM()...)
		n.begin(enginetest.SetOf(a))
		defer func() { n.stop() }()
		synctest.Wait()
		n.fake.Mu.Lock()
		n.fake.Volumes["vol-7"] = true
		n.fake.Mu.Unlock()
		n.m.Assign(enginetest.SetOf())
		time.Sleep(time.Minute)
		if !n.has("vol-1") || !n.has("vol-7") {
			t.Fatal("a volume that nobody destroyed is gone")
		}
		n.m.Assign(enginetest.SetOf(a))
		time.Sleep(time.Second)
		a.Desired = cluster.DesiredStop
		set := enginetest.SetOf(a)
		set.Destroyed = []cluster.VolumeID{"vol-1"}
		n.m.Assign(set)
		time.Sleep(29 * time.Second)
		if !n.has("vol-1") {
			t.Error("it is gone before its last user")
		}
		time.Sleep(time.Minute)
		if n.has("vol-1") || !n.has("vol-7") {
			t.Error("not exactly the volume that was named is gone")
		}
		if got := n.m.shared.board.TakeGone(); !slices.Equal(got, []cluster.VolumeID{"vol-1"}) {
			t.Errorf("told %v once", got)
		}
		again := *set
		n.m.Assign(&again) // whoever asks again has not heard it
		synctest.Wait()
		if got := n.m.shared.board.TakeGone(); !slices.Equal(got, []cluster.VolumeID{"vol-1"}) {
			t.Errorf("told %v again", got)
		}
	})
}

func TestAVolumeThatIsWantedIsNotDestroyed(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf())
		defer func() { n.stop() }()
		defer func() { n.stop() }()
		n.fake.Volumes["vol-1"] = true
		set := enginetest.SetOf(keeping("a-1", "no such program"))
		set.Destroyed = []cluster.VolumeID{"vol-1"}
		n.m.Assign(set)
		time.Sleep(time.Minute)
		if !n.has("vol-1") {
			t.Error("it is gone")
		}
	})
}

func TestANodeThatWasRemovedEndsWhatItRuns(t *testing.T) {
	inBubble(t, func(n *node) {
		set := enginetest.SetOf(keeping("a-1", enginetest.Sleep()...), enginetest.Assignment("a-2", enginetest.Sleep()...))
		set.Assignments[1].Slot = 2
		n.begin(set)
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		left := n.m.Fence()
		time.Sleep(time.Minute)
		var running []cluster.AllocationID
		for _, c := range n.fake.All() {
			if c.Running {
				running = append(running, c.Allocation)
			}
		}
		if len(running) > 0 || !n.has("vol-1") {
			t.Errorf("%v run, volume there: %t", running, n.has("vol-1"))
		}
		if left.Assignments[0].Desired != cluster.DesiredStop || set.Assignments[0].Desired != cluster.DesiredRun {
			t.Error("what is remembered is not what is left")
		}
	})
}

func TestAReplicaNeverBeginsAnewWhatWasThere(t *testing.T) {
	inBubble(t, func(n *node) {
		a := keeping("a-1", enginetest.Sleep()...)
		n.begin(enginetest.SetOf(a))
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		n.fake.Mu.Lock()
		n.fake.Volumes["vol-1"] = false // its disk is not mounted
		n.fake.Mu.Unlock()
		n.fake.Kill("c1", 1)
		time.Sleep(20 * time.Second)
		if o := n.last().Observation; o.State != cluster.AllocationBackoff || !strings.Contains(o.Reason, "not on this node") {
			t.Errorf("it is %s: %s", o.State, o.Reason)
		}
		n.fake.Mu.Lock()
		n.fake.Volumes["vol-1"] = true
		n.fake.Mu.Unlock()
		time.Sleep(2 * time.Minute)
		if o := n.last().Observation; o.State != cluster.AllocationHealthy {
			t.Errorf("it is %s: %s", o.State, o.Reason)
		}
	})
}

// Waiting for a disk is no crash loop: it is reported once, and ends soon after the disk is back.
func TestAReplicaWaitsQuietlyForItsVolume(t *testing.T) {
	inBubble(t, func(n *node) {
		a := keeping("a-1", enginetest.Sleep()...)
		a.Mounts[0].Fresh = false
		n.begin(enginetest.SetOf(a))
		defer func() { n.stop() }()
		time.Sleep(time.Hour)
		n.saw("0s backoff  cannot start: " + engine.ErrNoVolume.Error())
		n.fake.Mu.Lock()
		n.fake.Volumes["vol-1"] = true
		n.fake.Mu.Unlock()
		time.Sleep(volumeRetry + time.Second)
		if o := n.last().Observation; o.State != cluster.AllocationHealthy {
			t.Errorf("it is %s: %s", o.State, o.Reason)
		}
	})
}

func TestVolumesAreReportedOncePerSessionAndChange(t *testing.T) {
	inBubble(t, func(n *node) {
		v := NewInventory()
		go func() { _ = v.Run(n.t.Context(), n.fake, slog.New(slog.DiscardHandler)) }()
		reports := func(what string, want *mesh.VolumeReport) {
			t.Helper()
			time.Sleep(pollInterval + time.Second)
			if d := cmp.Diff(want, v.Take(), cmpopts.EquateEmpty()); d != "" {
				t.Errorf("%s (-want +got):\n%s", what, d)
			}
		}
		reports("at first", &mesh.VolumeReport{})
		reports("unchanged", nil)
		n.fake.Mu.Lock()
		n.fake.Volumes["vol-1"] = true
		n.fake.Mu.Unlock()
		one := &mesh.VolumeReport{Held: []cluster.HeldVolume{{ID: "vol-1"}}}
		reports("a new volume", one)
		v.Resend()
		reports("a new session", one)
		n.fake.SetDown()
		reports("without the engine", &mesh.VolumeReport{Unknown: true})
	})
}

func TestOtherProcessTypesStartWithASharedVolume(t *testing.T) {
	inBubble(t, func(n *node) {
		web, worker, next := keeping("a-1", enginetest.Sleep()...), keeping("a-2", enginetest.Sleep()...), keeping("a-3", enginetest.Sleep()...)
		worker.Type, next.Type, next.Slot = "worker", "worker", 2
		for _, a := range []mesh.Assignment{web, worker, next} {
			a.Mounts[0].Shared = true
		}
		n.begin(nil)
		for _, all := range [][]mesh.Assignment{{web}, {web, worker}, {web, worker, next}} {
			n.m.Assign(enginetest.SetOf(all...))
			time.Sleep(time.Minute)
		}
		containers, _ := n.fake.List(n.t.Context())
		var running []cluster.AllocationID
		for _, c := range containers {
			if c.Running {
				running = append(running, c.Allocation)
			}
		}
		if slices.Sort(running); len(containers) != 2 || !slices.Equal(running, []cluster.AllocationID{"a-1", "a-2"}) {
			n.t.Errorf("%v run, of %d containers", running, len(containers))
		}
	})
}
