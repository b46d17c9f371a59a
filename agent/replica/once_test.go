package replica

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/api/mesh"
	"paas/cluster"
)

// jobRun returns a run with a timeout of 5 minutes.
func jobRun(command ...string) mesh.Assignment {
	a := enginetest.Assignment("a-1", command...)
	a.Type, a.Run = "tick", &mesh.RunSpec{}
	a.Process.Port, a.Process.Check, a.Process.Job = 0, cluster.Check{}, &cluster.Job{Timeout: 5 * time.Minute}
	return a
}

func (n *node) save(o mesh.Observed) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.diskError == nil {
		n.disk[o.ID] = o
	}
	return n.diskError
}

// wantResult waits for an hour, and checks the last report and that no container is left.
func (n *node) wantResult(result cluster.RunStatus, reason string, took time.Duration) {
	n.t.Helper()
	time.Sleep(time.Hour)
	synctest.Wait()
	o := n.last().Observation
	if !o.State.Terminal() || o.Result != result || o.Reason != reason || o.Duration != took || len(n.fake.All()) != 0 {
		n.t.Errorf("got %+v with containers %v; want %s, %q after %s", o, n.fake.All(), result, reason, took)
	}
	if o.ContainerID != "" && o.ContainerID != "c1" {
		n.t.Errorf("a second container was created: %s", o.ContainerID)
	}
}

func TestRunEndsWithItsResult(t *testing.T) {
	for _, c := range []struct {
		command []string
		result  cluster.RunStatus
		reason  string
		took    time.Duration
	}{
		{enginetest.Succeed(), cluster.RunSucceeded, "exited with code 0", time.Minute},
		{enginetest.Crash(), cluster.RunFailed, "exited with code 3", 0},
		{[]string{"oom"}, cluster.RunFailed, "ran out of memory (limit 64 MiB)", time.Second},
		{[]string{"missing"}, cluster.RunFailed, "did not run: executable file not found", 0},
		{enginetest.Sleep(), cluster.RunTimedOut, "was stopped at its timeout of 5m0s", 5 * time.Minute},
		{enginetest.IgnoreTERM(), cluster.RunTimedOut, "was stopped at its timeout of 5m0s", 330 * time.Second},
	} {
		inBubble(t, func(n *node) {
			n.begin(nil)
			defer n.stop()
			n.m.Assign(enginetest.SetOf(jobRun(c.command...)))
			n.wantResult(c.result, c.reason, c.took)
		})
	}
}

func TestRunIsNotRepeatedAfterARestartOfTheAgent(t *testing.T) {
	for name, c := range map[string]struct {
		command   []string
		meanwhile func(n *node)
		result    cluster.RunStatus
		reason    string
		took      time.Duration
	}{
		"it continues": {enginetest.Succeed(), func(*node) {}, cluster.RunSucceeded, "exited with code 0", time.Minute},
		"it has ended": {enginetest.Succeed(), func(*node) { time.Sleep(time.Hour) },
			cluster.RunSucceeded, "exited with code 0", time.Minute},
		"the timeout needs no server": {enginetest.Sleep(), func(*node) { time.Sleep(time.Minute) },
			cluster.RunTimedOut, "was stopped at its timeout of 5m0s", 5 * time.Minute},
		"its container is gone": {enginetest.Succeed(), func(n *node) { _ = n.fake.Remove(n.t.Context(), "c1") },
			cluster.RunUnknown, "did not finish: its container was removed", 0},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(n *node) {
				set := enginetest.SetOf(jobRun(c.command...))
				n.begin(nil)
				n.m.Assign(set)
				n.saw("0s healthy c1")
				n.stop()
				c.meanwhile(n)
				n.begin(set)
				defer n.stop()
				n.wantResult(c.result, c.reason, c.took)
			})
		})
	}
}

func TestRunThatMayHaveStartedIsNotStarted(t *testing.T) {
	t.Run("the agent died during the start", func(t *testing.T) {
		inBubble(t, func(n *node) {
			a := jobRun(enginetest.Succeed()...)
			id, _ := n.fake.Create(t.Context(), engine.Spec{Assignment: a, Image: engine.ImageRef{Image: a.Image}})
			n.disk[a.ID] = mesh.Observed{ID: a.ID, Observation: cluster.Observation{State: cluster.AllocationStarting, ContainerID: id}}
			n.begin(enginetest.SetOf(a))
			defer n.stop()
			n.wantResult(cluster.RunUnknown, "did not finish: its node restarted while starting it", 0)
		})
	})
	t.Run("only the server remembers", func(t *testing.T) {
		inBubble(t, func(n *node) {
			a := jobRun(enginetest.Succeed()...)
			n.begin(enginetest.SetOf(a))
			defer n.stop()
			time.Sleep(time.Hour)
			n.saw() // a saved assignment starts nothing
			a.Run = &mesh.RunSpec{Started: true}
			n.m.Assign(enginetest.SetOf(a))
			n.wantResult(cluster.RunUnknown, "did not finish: its container was removed", 0)
		})
	})
}

func TestRunDoesNotStartWithoutARecord(t *testing.T) {
	inBubble(t, func(n *node) {
		n.diskError = errors.New("no space left on device")
		n.begin(nil)
		defer n.stop()
		n.m.Assign(enginetest.SetOf(jobRun(enginetest.Succeed()...)))
		n.wantResult(cluster.RunFailed, "did not run: record the start: no space left on device", 0)
	})
}

func TestDetachedCommandRunsUntilItIsStopped(t *testing.T) {
	inBubble(t, func(n *node) {
		a := jobRun(enginetest.Crash()...)
		a.Process.Job, a.Run.Command = nil, enginetest.Sleep()
		n.begin(nil)
		defer n.stop()
		n.m.Assign(enginetest.SetOf(a))
		time.Sleep(2 * time.Hour)
		a.Desired = cluster.DesiredStop
		n.m.Assign(enginetest.SetOf(a))
		n.wantResult(cluster.RunStopped, "was stopped", 2*time.Hour)
	})
}
