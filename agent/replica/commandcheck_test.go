package replica

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/api/mesh"
	"paas/cluster"
)

// echo is a container whose commands print their arguments and exit with code. They hang if it is negative.
type echo struct {
	engine.Terminals
	code, killed atomic.Int64
}

type echoStream struct {
	engine.Stream
	of   *echo
	done <-chan struct{}
	text string
}

func (e *echo) Exec(ctx context.Context, _ string, in mesh.ExecRequest) (engine.Stream, error) {
	return echoStream{of: e, done: ctx.Done(), text: strings.Join(in.Command, "\n")}, nil
}

func (s echoStream) Close() error                         { return nil }
func (s echoStream) Exit(context.Context) (int, error)    { return int(s.of.code.Load()), nil }
func (s echoStream) Signal(context.Context, string) error { s.of.killed.Add(1); return nil }
func (s echoStream) Output(out, _ io.Writer) error {
	if s.of.code.Load() < 0 {
		<-s.done
		return errors.New("closed")
	}
	_, err := io.WriteString(out, s.text)
	return err
}

// beginChecked starts a replica without a port that has a check.
func (n *node) beginChecked(check cluster.Check, code int64) *echo {
	e := &echo{}
	e.code.Store(code)
	a := enginetest.Assignment("a-1", enginetest.Sleep()...)
	a.Process.Port, a.Process.Check = 0, check
	a.Env = map[string]cluster.Redacted{"PIN": "471", "URL": "db://ann:hunter2", "DSN": "db://bob:pw@db"}
	n.terminals = e
	n.begin(enginetest.SetOf(a))
	return e
}

func TestCommandCheckReportsItsOutputWithoutSecrets(t *testing.T) {
	inBubble(t, func(n *node) {
		e := n.beginChecked(cluster.Check{Kind: cluster.CheckCommand, Interval: 10 * time.Second, Failures: 2,
			Command: []string{"ping", "-p" + cluster.Reference("PIN"), "db://ann:hunter2", "pw"}}, 0)
		defer func() { n.stop() }()
		n.saw("0s starting c1", "0s healthy c1")
		e.code.Store(1)
		time.Sleep(25 * time.Second)
		n.saw("20s unhealthy c1 its health check exited with code 1: ping -p•••••• •••••• ••••••")
		e.code.Store(0)
		time.Sleep(10 * time.Second)
		n.saw("30s healthy c1")
	})
}

func TestCommandCheckThatHangsIsKilledAndFailsTheBoot(t *testing.T) {
	inBubble(t, func(n *node) {
		e := n.beginChecked(cluster.Check{Kind: cluster.CheckCommand, Command: []string{"x"}, Timeout: time.Second, Boot: 5 * time.Second}, -1)
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		o := n.last().Observation
		if o.State != cluster.AllocationFailed || o.Reason != "was not healthy within 5s: its health check did not finish in time" || e.killed.Load() < 4 {
			t.Errorf("%+v, %d killed", o, e.killed.Load())
		}
	})
}

func TestImageCheckIsTheImagesOrNone(t *testing.T) {
	inBubble(t, func(n *node) {
		n.beginChecked(cluster.Check{Kind: cluster.CheckImage}, 1)
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		n.saw("0s starting c1", "1s healthy c1")
	})
	inBubble(t, func(n *node) {
		n.fake.ImageConfig.Health = cluster.Check{Kind: cluster.CheckCommand, Command: []string{"own"}, Boot: 2 * time.Minute}
		n.beginChecked(cluster.Check{Kind: cluster.CheckImage}, 1)
		defer func() { n.stop() }()
		time.Sleep(3 * time.Minute)
		if got := n.last().Observation.Reason; got != "was not healthy within 120s: its health check exited with code 1: own" {
			t.Error(got)
		}
	})
}

func TestTheTemporaryServerOfADatabaseIsNotHealthy(t *testing.T) {
	inBubble(t, func(n *node) {
		n.fake.ImageConfig.Ports, n.ports = []int{5432}, []string{"localhost:5432"}
		n.beginChecked(cluster.Check{Kind: cluster.CheckCommand, Command: []string{"x"}}, 0)
		defer func() { n.stop() }()
		for _, want := range []cluster.AllocationState{cluster.AllocationStarting, cluster.AllocationHealthy} {
			time.Sleep(setupTime - time.Second)
			if got := n.last().Observation.State; got != want {
				t.Errorf("%s, want %s", got, want)
			}
		}
	})
}

func TestAGuestOfTheSameTypeOutlivesARestartOfTheOwner(t *testing.T) {
	inBubble(t, func(n *node) {
		owner, guest := enginetest.Assignment("a-1", "crash-later"), enginetest.Assignment("a-2", enginetest.Sleep()...)
		owner.Mounts = []cluster.Mount{{Volume: "vol-1", Path: "/data", Fresh: true}}
		n.begin(enginetest.SetOf(owner))
		defer func() { n.stop() }()
		time.Sleep(time.Second)
		owner.Mounts = []cluster.Mount{{Volume: "vol-1", Path: "/data", Shared: true, Owner: "blog"}}
		guest.App, guest.Born, guest.Mounts = "cron", 7, owner.Mounts
		n.m.Assign(enginetest.SetOf(owner, guest))
		time.Sleep(3 * time.Minute)
		synctest.Wait()
		first, _ := n.m.shared.board.Get("a-1")
		second, _ := n.m.shared.board.Get("a-2")
		if first.Observation.Restarts != 1 || second.Observation.State != cluster.AllocationHealthy || second.Observation.ContainerID != "c2" {
			t.Errorf("owner %+v\nguest %+v", first.Observation, second.Observation)
		}
	})
}

func TestAMissingCheckProgramIsASymptomUntilTheCheckPasses(t *testing.T) {
	inBubble(t, func(n *node) {
		e := n.beginChecked(cluster.Check{Kind: cluster.CheckCommand, Command: []string{"curl", "/bin/sh: curl: not found"}}, 127)
		defer func() { n.stop() }()
		for _, want := range []bool{true, false} {
			time.Sleep(20 * time.Second)
			if o := n.last().Observation; o.Symptom.LacksCheckProgram != want {
				t.Errorf("%+v", o)
			}
			e.code.Store(0)
		}
	})
}
