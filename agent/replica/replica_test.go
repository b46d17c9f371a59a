package replica

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"paas/agent/datafiles"
	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/agent/images"
	"paas/agent/logs"
	"paas/api/mesh"
	"paas/cluster"
)

// node is an agent's inside on a fake engine, in a bubble of fake time.
type node struct {
	t    *testing.T
	fake *enginetest.Fake
	m    *Reconciler
	disk map[cluster.AllocationID]mesh.Observed // the board's persistent state
	stop func()
	// diskError is the result of save.
	diskError  error
	terminals  engine.Terminals
	ports      []string // that replicas listen on
	idle       bool     // they use no CPU
	dataFiles  *datafiles.Store
	hasBacklog func(pid, port int) bool

	mu    sync.Mutex
	check error  // the result of health checks; guarded by mu
	ask   prober // instead of check; nil without
	begun time.Time
	seen  []string        // guarded by mu
	news  []mesh.Observed // guarded by mu
}

func newNode(t *testing.T) *node {
	n := &node{t: t, fake: enginetest.New(), disk: map[cluster.AllocationID]mesh.Observed{}, begun: time.Now(),
		ports: []string{"3000"}, hasBacklog: func(int, int) bool { return false }}
	n.fake.Images["sha256:present"] = true
	return n
}

// begin starts an agent with the state on the disk.
func (n *node) begin(set *mesh.AssignmentSet) {
	n.t.Helper()
	var known []mesh.Observed
	for _, o := range n.disk {
		known = append(known, o)
	}
	b := NewBoard(known, n.keep, n.drop)
	n.m = newReconciler(&shared{trackProcess: func(cluster.AllocationID, int) {}, cluster: "c0ffee", life: fmt.Sprint(time.Now().UnixNano()), runtime: n.fake.Runtime(), probe: n.probe, board: b, archive: logs.NewArchive(),
		save:       n.save,
		dataFiles:  n.dataFiles,
		hasBacklog: n.hasBacklog,
		startupCPU: func(int) (time.Duration, bool) { return 0, n.idle },
		registry:   func() cluster.RegistryEndpoint { return cluster.RegistryEndpoint{Address: "reg"} },
		listening:  func(int) []string { return n.ports }, starts: make(chan struct{}, 2), users: newUsers(), pins: images.NewPins(), log: slog.New(slog.DiscardHandler)}, set)
	n.m.shared.runtime.Terminals = n.terminals
	ctx, cancel := context.WithCancel(n.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { _ = n.m.Watch(ctx) })
	wg.Go(func() { _ = n.m.Run(ctx, func() {}) })
	n.stop = func() { cancel(); wg.Wait() }
}

func (n *node) probe(ctx context.Context, p cluster.Process, address string, h checkHeaders) error {
	if n.ask != nil {
		return n.ask(ctx, p, address, h)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.check
}

func (n *node) setCheck(err error) { n.mu.Lock(); n.check = err; n.mu.Unlock() }

// keep records news as "1.1s healthy c1".
func (n *node) keep(o mesh.Observed) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.disk[o.ID] = o
	n.news = append(n.news, o)
	n.seen = append(n.seen, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", time.Since(n.begun).Round(100*time.Millisecond),
		o.Observation.State, o.Observation.ContainerID, o.Observation.Reason)))
}

func (n *node) drop(id cluster.AllocationID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.disk, id)
}

// saw compares all news since the last call.
func (n *node) saw(want ...string) {
	n.t.Helper()
	synctest.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	if d := cmp.Diff(want, n.seen); d != "" {
		n.t.Errorf("news (-want +got):\n%s", d)
	}
	n.seen = nil
}

func (n *node) last() mesh.Observed {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.news[len(n.news)-1]
}

func inBubble(t *testing.T, f func(n *node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { f(newNode(t)) })
}

func TestReplicaLivesAndStops(t *testing.T) {
	inBubble(t, func(n *node) {
		a := enginetest.Assignment("a-1", enginetest.Sleep()...)
		n.begin(enginetest.SetOf(a))
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		n.saw("0s starting c1", "0s healthy c1")
		if o := n.last().Observation; o.Address != "10.0.0.1:8080" || o.HealthySince.IsZero() {
			t.Errorf("healthy, but %+v", o)
		}
		a.Desired = cluster.DesiredDrain
		n.m.Assign(enginetest.SetOf(a))
		time.Sleep(time.Minute)
		n.saw()
		a.Desired = cluster.DesiredStop
		n.m.Assign(enginetest.SetOf(a))
		n.saw("2m0s stopping c1", "2m0s stopped c1")
		n.m.Assign(enginetest.SetOf())
		synctest.Wait()
		if len(n.fake.All()) != 0 || len(n.disk) != 0 {
			t.Errorf("left: containers %v, memory %v", n.fake.All(), n.disk)
		}
	})
}

func TestSlowStopIsKilledAfterGrace(t *testing.T) {
	inBubble(t, func(n *node) {
		a := enginetest.Assignment("a-1", enginetest.IgnoreTERM()...)
		a.Process.StopGrace = 7 * time.Second
		n.begin(enginetest.SetOf(a))
		defer func() { n.stop() }()
		n.saw("0s starting c1", "0s healthy c1")
		n.m.Assign(enginetest.SetOf()) // not even named any more
		time.Sleep(10 * time.Second)
		n.saw("0s stopping c1", "7s stopped c1")
		if len(n.fake.All()) != 0 {
			t.Errorf("left: %v", n.fake.All())
		}
	})
}

func TestCrashBacksOffDoubling(t *testing.T) {
	inBubble(t, func(n *node) {
		n.setCheck(errors.New("refused"))
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Crash()...)))
		defer func() { n.stop() }()
		time.Sleep(10 * time.Second)
		const why = "exited with code 3 after 0.0s"
		n.saw("0s starting c1", "0s backoff c1 "+why,
			"1s starting c2 "+why, "1s backoff c2 "+why,
			"3s starting c3 "+why, "3s backoff c3 "+why,
			"7s starting c4 "+why, "7s backoff c4 "+why)
		o := n.last()
		if o.Observation.ExitCode != 3 || o.Observation.Restarts != 4 || len(o.Log) != 1 || o.Log[0] != "boom" {
			t.Errorf("evidence: %+v", o)
		}
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		if got := n.last().Observation.Restarts; got < 13 || got > 16 {
			t.Errorf("%d restarts in ten minutes: the wait does not stay at its limit", got)
		}
		if len(n.fake.All()) != 1 {
			t.Errorf("containers pile up: %v", n.fake.All())
		}
	})
}

func TestBackoffResetsAfterAHealthyMinute(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", "crash-later")))
		defer func() { n.stop() }()
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		n.mu.Lock()
		defer n.mu.Unlock()
		// Two minutes up, one second of backoff, each time.
		for i, want := range []string{"2m0s backoff", "4m1s backoff", "6m2s backoff", "8m3s backoff"} {
			if !strings.HasPrefix(n.seen[2+3*i], want) {
				t.Errorf("got %q, want %q", n.seen[2+3*i], want)
			}
		}
	})
}

func TestOutOfMemoryIsNamed(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", "oom")))
		defer func() { n.stop() }()
		time.Sleep(1500 * time.Millisecond)
		n.saw("0s starting c1", "0s healthy c1", "1s backoff c1 ran out of memory (limit 64 MiB) after 1.0s")
		if o := n.last().Observation; !o.OOM || o.ExitCode != 137 {
			t.Errorf("got %+v", o)
		}
	})
}

func TestAReplicaThatIsIdleWithoutItsPortSaysSoWithinSeconds(t *testing.T) {
	inBubble(t, func(n *node) {
		n.ports, n.idle = nil, true
		n.setCheck(errors.New("port 8080 refuses connections"))
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...)))
		defer func() { n.stop() }()
		for _, after := range []time.Duration{9 * time.Second, time.Minute} {
			time.Sleep(after)
			synctest.Wait()
			if got := n.last().Observation.Symptom; got != (cluster.Symptom{ClosedPort: 8080, Idle: true}) {
				t.Errorf("after %s: %+v", after, got)
			}
		}
	})
}

func TestBootLimitFailsWithTheReason(t *testing.T) {
	for name, c := range map[string]struct {
		err       error
		meanwhile string
		want      string
		port      int // if not 8080; it listens on 3000
	}{
		"no answer there": {errors.New("port 3000 did not respond in time"), "port 3000 did not respond in time", "was not healthy within 60s: port 3000 did not respond in time", 3000},
		"wrong port": {errors.New("port 8080 refuses connections"),
			"does not listen on port 8080 yet (listening: 3000): listen on $PORT, which is 8080, or set in paas.toml: [process.web] port = 3000",
			"did not listen on port 8080 within 60s (listening: 3000)", 0},
		"service": {errors.New("port 8080 refuses connections"),
			"does not listen on port 8080 yet (listening: 3000): " + cluster.PortSymptom(8080, "3000").ServicePortAdvice(),
			"did not listen on port 8080 within 60s (listening: 3000)", 0},
		"database": {errors.New("port 8080 refuses connections"), "does not listen on port 8080 yet",
			"did not listen on port 8080 within 60s (listening: 3000)", 0},
		"bad answer": {&statusError{"/up", 503}, "GET /up returned 503", "GET /up returned 503 for 60s", 0},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(n *node) {
				n.setCheck(c.err)
				a := enginetest.Assignment("a-1", enginetest.Sleep()...)
				a.Database = name == "database"
				if name == "service" {
					a.Process.Container = &cluster.Container{}
				}
				if c.port != 0 {
					a.Process.Port = c.port
				}
				n.begin(enginetest.SetOf(a))
				defer func() { n.stop() }()
				time.Sleep(2 * time.Minute)
				n.saw("0s starting c1", n.at(3*time.Second, 10*time.Second, "starting c1 "+c.meanwhile), "1m0s unhealthy c1 "+c.want, "1m0s failed c1 "+c.want)
				if s := n.last().Observation.Symptom; (s == cluster.PortSymptom(8080, "3000")) != strings.Contains(c.want, "(listening") {
					t.Errorf("the symptom is %+v", s)
				}
				if len(n.fake.All()) != 0 {
					t.Errorf("left: %v", n.fake.All())
				}
				n.m.Assign(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...))) // told again: a failed allocation is not tried again
				time.Sleep(time.Minute)
				n.saw()
			})
		})
	}
}

// After an outage of Docker, new assignments start immediately, however long the backoff has become.
func TestAnEngineThatIsBackIsUsedAtOnce(t *testing.T) {
	inBubble(t, func(n *node) {
		n.fake.SetDown()
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...)))
		defer func() { n.stop() }()
		time.Sleep(62 * time.Second)
		n.fake.SetUp()
		time.Sleep(20 * time.Second)
		n.saw(n.at(62*time.Second, 63*time.Second, "starting c1"), n.at(62*time.Second, 63*time.Second, "healthy c1"))
	})
}

func TestSlowBootIsHealthyAtOnceWhenItListens(t *testing.T) {
	inBubble(t, func(n *node) {
		n.setCheck(&statusError{"/up", 503})
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...)))
		defer func() { n.stop() }()
		time.Sleep(10 * time.Second)
		n.setCheck(nil)
		time.Sleep(time.Second)
		n.saw("0s starting c1", n.at(3*time.Second, 10*time.Second, "starting c1 GET /up returned 503"), n.at(10*time.Second, 11*time.Second, "healthy c1"))
	})
}

// at returns the recorded observation that ends in what, between two times.
func (n *node) at(from, to time.Duration, what string) string {
	n.t.Helper()
	synctest.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, s := range n.seen {
		when, rest, _ := strings.Cut(s, " ")
		if d, _ := time.ParseDuration(when); rest == what && d >= from && d <= to {
			return s
		}
	}
	return fmt.Sprintf("%q between %s and %s", what, from, to)
}

// The scheduler decides whether a replica may be stopped, because it sees all replicas.
func TestFailingChecksAskForAReplacement(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...)))
		defer func() { n.stop() }()
		time.Sleep(time.Second)
		n.setCheck(errors.New("port 8080 did not respond in time"))
		time.Sleep(5 * time.Minute)
		const why = "port 8080 did not respond in time"
		n.saw("0s starting c1", "0s healthy c1", "15s unhealthy c1 "+why, "30s unhealthy c1 "+why+", 6 times in a row; will be replaced")
		if o := n.last().Observation; !o.Ailing || o.Restarts != 0 || o.Address == "" {
			t.Errorf("after five minutes: %+v", o)
		}
		n.setCheck(nil)
		time.Sleep(10 * time.Second)
		n.saw("5m5s healthy c1")
		if o := n.last().Observation; o.Ailing {
			t.Errorf("well again: %+v", o)
		}
	})
}

func TestUnhealthyRecovers(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...)))
		defer func() { n.stop() }()
		time.Sleep(time.Second)
		n.setCheck(errors.New("slow"))
		time.Sleep(16 * time.Second)
		n.setCheck(nil)
		time.Sleep(time.Minute)
		n.saw("0s starting c1", "0s healthy c1", "15s unhealthy c1 slow", "20s healthy c1")
	})
}

func TestWithoutAPortRunningIsHealthy(t *testing.T) {
	inBubble(t, func(n *node) {
		n.setCheck(errors.New("must not be asked"))
		a := enginetest.Assignment("a-1", enginetest.Sleep()...)
		a.Type, a.Process.Port, a.Process.Check = "worker", 0, cluster.Check{}
		n.begin(enginetest.SetOf(a))
		defer func() { n.stop() }()
		time.Sleep(time.Hour)
		n.saw("0s starting c1", "1s healthy c1")
	})
}

func TestRemovedImageIsPulledAgain(t *testing.T) {
	inBubble(t, func(n *node) {
		const name = "reg/apps/blog@sha256:x"
		a := enginetest.Assignment("a-1", enginetest.Sleep()...)
		a.Image = cluster.Image{Repository: "apps/blog", Digest: "sha256:x"}
		n.fake.Registry[name], n.fake.Images[name] = nil, true
		ref := engine.ImageRef{Registry: cluster.RegistryEndpoint{Address: "reg"}, Image: a.Image}
		if _, err := n.fake.Config(t.Context(), ref); err != nil { // fills the cache
			t.Fatal(err)
		}
		delete(n.fake.Images, name)
		n.begin(enginetest.SetOf(a))
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		n.saw("0s pulling", "0s starting c1", "0s healthy c1")
	})
}

func TestImages(t *testing.T) {
	a := enginetest.Assignment("a-1", enginetest.Sleep()...)
	a.Image = cluster.Image{Repository: "apps/blog", Digest: "sha256:x"}
	for name, c := range map[string]struct {
		answer error
		known  bool
		want   []string
	}{
		"pulled":      {nil, true, []string{"0s pulling", "0s starting c1", "0s healthy c1"}},
		"unknown":     {nil, false, []string{"0s pulling", "0s failed  its image is not in the registry, as after a restore without images: push or deploy the app again"}},
		"unreachable": {errors.New("connection refused"), true, []string{"0s pulling", "10s failed  cannot fetch image: connection refused"}},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(n *node) {
				if c.known {
					n.fake.Registry["reg/apps/blog@sha256:x"] = c.answer
				}
				n.begin(enginetest.SetOf(a))
				defer func() { n.stop() }()
				time.Sleep(time.Minute)
				n.saw(c.want...)
				if o := n.last().Observation; o.State == cluster.AllocationFailed && o.ContainerID != "" {
					t.Errorf("an image error names container %s", o.ContainerID)
				}
			})
		})
	}
}

func TestCannotStartIsACrash(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", "no-such-program")))
		defer func() { n.stop() }()
		time.Sleep(500 * time.Millisecond)
		n.saw("0s backoff c1 cannot start: executable file not found")
	})
}

func TestAgentRestartAdopts(t *testing.T) {
	inBubble(t, func(n *node) {
		set := enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...))
		n.begin(set)
		time.Sleep(time.Second)
		n.saw("0s starting c1", "0s healthy c1")
		before := n.fake.All()
		n.stop()
		time.Sleep(time.Minute)
		n.begin(set)
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		n.saw() // nothing changed, so nothing is said: routers keep the replica
		if d := cmp.Diff(before, n.fake.All()); d != "" {
			t.Errorf("container changed:\n%s", d)
		}
	})
}

func TestAgentRestartWithoutMemoryAdopts(t *testing.T) {
	inBubble(t, func(n *node) {
		set := enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...))
		n.begin(set)
		time.Sleep(time.Second)
		n.saw("0s starting c1", "0s healthy c1")
		n.stop()
		clear(n.disk)
		time.Sleep(2 * time.Minute)
		n.begin(nil)
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		n.saw() // without assignments, nothing changes
		n.m.Assign(set)
		n.saw("3m1s starting c1", "3m1s healthy c1")
	})
}

func TestExitWhileTheAgentWasAway(t *testing.T) {
	inBubble(t, func(n *node) {
		set := enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...))
		n.begin(set)
		time.Sleep(time.Second)
		n.saw("0s starting c1", "0s healthy c1")
		n.stop()
		n.fake.Kill("c1", 9)
		time.Sleep(time.Second)
		n.begin(set)
		defer func() { n.stop() }()
		time.Sleep(2 * time.Second)
		const why = "exited with code 9 after 1.0s, while paas or Docker was down"
		n.saw("2s starting c1 "+why, "2s starting c2 "+why, "2s healthy c2")
	})
}

// External stops, unobserved exits, and containers that are missing at startup do not count as crashes, and they reset
// the count.
func TestEndsOfThePlatformAreNotCounted(t *testing.T) {
	inBubble(t, func(n *node) {
		set := enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...))
		n.begin(set)
		defer func() { n.stop() }()
		restarts := func(when string, want int) {
			t.Helper()
			time.Sleep(5 * time.Second)
			synctest.Wait()
			if o := n.last().Observation; o.State != cluster.AllocationHealthy || o.Restarts != want {
				t.Errorf("%s: %v, %d restarts, want %d", when, o.State, o.Restarts, want)
			}
		}
		crash := func(code int) { n.fake.Kill(n.last().Observation.ContainerID, code) }
		restarts("at first", 0)
		crash(137)
		restarts("after an end of its own", 1)
		n.fake.Signal(n.last().Observation.ContainerID, 137)
		restarts("after it was stopped from outside", 0)
		crash(1)
		restarts("after the next of its own", 1)
		n.fake.SetDown()
		crash(137)
		time.Sleep(time.Second)
		n.fake.SetUp()
		restarts("after the engine was away", 0)
		crash(1)
		restarts("after another of its own", 1)
		n.stop()
		if err := n.fake.Remove(t.Context(), n.last().Observation.ContainerID); err != nil {
			t.Fatal(err)
		}
		n.begin(set)
		restarts("after paas down and up", 0)
	})
}

// After paas down and up, and after a restart of the host, a replica is reported as starting until its new container
// responds. That container starts without a delay.
func TestReplicasReturnAtOnceAfterARestart(t *testing.T) {
	for name, end := range map[string]func(n *node){
		"paas down": func(n *node) { _ = n.fake.Remove(t.Context(), "c1") },
		"reboot":    func(n *node) { n.fake.Kill("c1", 137) },
		"power loss, and the clock is set back after Docker has started": func(n *node) {
			n.fake.KillAt("c1", 255, time.Now().Add(time.Hour))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(n *node) {
				set := enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...))
				n.begin(set)
				time.Sleep(time.Second)
				n.stop()
				end(n)
				time.Sleep(time.Minute)
				n.setCheck(errors.New("connection refused"))
				n.begin(set)
				defer func() { n.stop() }()
				synctest.Wait()
				o := n.last().Observation
				if o.State != cluster.AllocationStarting || o.ContainerID != "c2" || o.Restarts != 0 {
					t.Errorf("at once: %v in %s, %d restarts; want starting in c2", o.State, o.ContainerID, o.Restarts)
				}
				n.setCheck(nil)
				time.Sleep(time.Second)
				if o := n.last().Observation; o.State != cluster.AllocationHealthy || o.ContainerID != "c2" {
					t.Errorf("once it answers: %v in %s", o.State, o.ContainerID)
				}
			})
		})
	}
}

// External stops may repeat, so only the first in a minute is followed by an immediate start.
func TestRepeatedEndsFromOutsideWait(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...)))
		defer func() { n.stop() }()
		time.Sleep(time.Second)
		n.fake.Signal("c1", 137)
		time.Sleep(time.Second)
		n.fake.Signal("c2", 137)
		time.Sleep(2 * time.Minute)
		n.fake.Signal("c3", 137)
		time.Sleep(time.Second)
		first, then := "exited with code 137 after 1.0s, stopped outside paas", "exited with code 137 after 1m59s, stopped outside paas"
		n.saw("0s starting c1", "0s healthy c1", "1s starting c1 "+first, "1s starting c2 "+first, "1s healthy c2",
			"2s backoff c2 "+first, "3s starting c3 "+first, "3s healthy c3", "2m2s starting c3 "+then, "2m2s starting c4 "+then, "2m2s healthy c4")
	})
}

func TestAnotherSpecIsReplaced(t *testing.T) {
	inBubble(t, func(n *node) {
		a := enginetest.Assignment("a-1", enginetest.Sleep()...)
		n.begin(enginetest.SetOf(a))
		time.Sleep(time.Second)
		n.stop()
		a.Env = map[string]cluster.Redacted{"PORT": "9999"}
		n.begin(enginetest.SetOf(a))
		defer func() { n.stop() }()
		time.Sleep(time.Second)
		n.saw("0s starting c1", "0s healthy c1", "1s starting c2", "1s healthy c2")
		if all := n.fake.All(); len(all) != 1 || all[0].ID != "c2" {
			t.Errorf("containers: %v", all)
		}
	})
}

func TestEngineGoneKeepsLastState(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...), assignmentAt("a-2", 2, enginetest.Sleep()...)))
		defer func() { n.stop() }()
		time.Sleep(time.Second)
		synctest.Wait()
		n.mu.Lock()
		n.seen = nil
		n.mu.Unlock()
		n.fake.SetDown()
		n.fake.Kill("c1", 255)
		time.Sleep(10*time.Minute + 100*time.Millisecond) // between two tries
		n.saw()
		n.fake.SetUp()
		time.Sleep(3 * time.Second)
		id := n.last().ID
		why := "exited with code 255 after 1.0s, while paas or Docker was down"
		n.saw("10m1.5s starting c1 "+why, "10m1.5s starting c3 "+why, "10m1.5s healthy c3")
		if len(n.fake.All()) != 2 {
			t.Errorf("containers: %v, last news of %s", n.fake.All(), id)
		}
	})
}

func assignmentAt(id cluster.AllocationID, slot int, command ...string) mesh.Assignment {
	a := enginetest.Assignment(id, command...)
	a.Slot = slot
	return a
}

func TestRemovedBehindOurBackComesBack(t *testing.T) {
	inBubble(t, func(n *node) {
		n.begin(enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...)))
		defer func() { n.stop() }()
		time.Sleep(time.Second)
		if err := n.fake.Remove(t.Context(), "c1"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		const why = "its container was removed outside paas"
		n.saw("0s starting c1", "0s healthy c1", "1s starting c1 "+why, "1s starting c2 "+why, "1s healthy c2")
	})
}

func TestStraysAreSwept(t *testing.T) {
	inBubble(t, func(n *node) {
		for _, s := range []engine.Spec{
			{Cluster: "c0ffee", Assignment: enginetest.Assignment("a-9", enginetest.Sleep()...)},
			{Cluster: "c0ffee", Assignment: enginetest.Assignment("", enginetest.Sleep()...), OneOff: &engine.OneOff{Name: "x", Life: "before"}},
		} {
			id, err := n.fake.Create(t.Context(), s)
			if err != nil {
				t.Fatal(err)
			}
			if err := n.fake.Start(t.Context(), id); err != nil {
				t.Fatal(err)
			}
		}
		n.begin(nil)
		defer func() { n.stop() }()
		time.Sleep(time.Minute)
		if len(n.fake.All()) != 2 {
			t.Fatal("an agent that was told nothing removed something")
		}
		n.m.Assign(enginetest.SetOf())
		synctest.Wait()
		if len(n.fake.All()) != 0 {
			t.Errorf("left: %v", n.fake.All())
		}
	})
}

func TestSecondPassDoesNothing(t *testing.T) {
	inBubble(t, func(n *node) {
		set := enginetest.SetOf(enginetest.Assignment("a-1", enginetest.Sleep()...), assignmentAt("a-2", 2, enginetest.Crash()...), assignmentAt("a-3", 3, "crash-later"))
		n.begin(set)
		defer func() { n.stop() }()
		for range 20 {
			time.Sleep(13 * time.Second)
			synctest.Wait()
			all, err := n.fake.List(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if left := diff(n.m.shared.life, set.Assignments, n.m.known(), all); len(left) > 0 {
				t.Fatalf("not settled: %v", left)
			}
		}
	})
}

func TestStopInEveryPhaseLeavesNothing(t *testing.T) {
	for _, after := range []time.Duration{0, 50 * time.Millisecond, 500 * time.Millisecond, 1500 * time.Millisecond, 20 * time.Second, 65 * time.Second} {
		for _, command := range [][]string{enginetest.Sleep(), enginetest.Crash(), enginetest.IgnoreTERM(), {"oom"}, {"no-such-program"}} {
			for _, check := range []error{nil, fs.ErrInvalid} {
				inBubble(t, func(n *node) {
					n.setCheck(check)
					n.begin(enginetest.SetOf(enginetest.Assignment("a-1", command...)))
					time.Sleep(after)
					n.m.Assign(enginetest.SetOf())
					time.Sleep(2 * time.Minute)
					synctest.Wait()
					if len(n.fake.All()) != 0 || len(n.disk) != 0 {
						t.Errorf("%v stopped after %s: left %v, %v", command, after, n.fake.All(), n.disk)
					}
					n.stop()
				})
			}
		}
	}
}
