package simulation

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/store"
	"paas/store/command"
)

var (
	seedFlag    = flag.Uint64("seed", 0, "the seed to run")
	traceFlag   = flag.String("trace", "", "the file for the trace")
	paddingFlag = flag.Int("padding", 0, "the number of allocations before the run, which shift all heap addresses")
)

const (
	servers   = 3 // the first hosts, one in each zone
	hosts     = 8
	faultTime = time.Minute
)

// simulation is one run.
type simulation struct {
	random *rand.Rand
	began  time.Time
	sealer *identity.Sealer
	hosts  []*host

	trace   io.Writer
	traffic uint32 // a checksum of the content and time of all packets
	count   map[string]int

	history               map[uint64]commit // by Raft index
	newest                *cluster.State    // committed
	writers               map[cluster.VolumeID]writer
	acknowledged, refused []string // keys
}

func TestInvariantsHoldUnderFaults(t *testing.T) {
	if *traceFlag == "" {
		t.Skip("it needs a deterministic runtime: make simulate")
	}
	trace, err := os.Create(*traceFlag)
	if err != nil {
		t.Fatal(err)
	}
	defer trace.Close()
	var padding [][]*int
	for i := range *paddingFlag {
		padding = append(padding, make([]*int, 1+i%40))
	}
	defer runtime.KeepAlive(padding)
	cryptotest.SetGlobalRandom(t, *seedFlag)
	synctest.Test(t, func(t *testing.T) {
		if !hasHostClocks() || runtime.GOMAXPROCS(0) != 1 {
			t.Fatal("the runtime is not deterministic: use scripts/simulate")
		}
		s := newSimulation(t, *seedFlag, trace)
		s.setUp()
		until := s.elapsed() + faultTime
		go s.operate(until)
		go s.writeAndRead(until)
		s.injectFaults(until)
		s.restoreCapacity()
		s.awaitRecovery()
		s.checkWhatIf()
		s.tracef("settled (traffic %08x)", s.traffic)
		t.Logf("seed %d: %s, %d commands, %d writes, %v", *seedFlag, s.elapsed().Round(time.Second), len(s.history),
			len(s.acknowledged), s.count)
		for _, h := range s.hosts {
			if !h.stopped {
				h.kill()
			}
		}
		time.Sleep(time.Minute) // for the timeouts of goroutines in Raft and yamux
	})
}

func newSimulation(t *testing.T, seed uint64, trace io.Writer) *simulation {
	s := &simulation{random: rand.New(rand.NewPCG(seed, 0)), began: time.Now(), trace: trace, count: map[string]int{},
		history: map[uint64]commit{0: {state: &cluster.State{}}}, newest: &cluster.State{},
		writers: map[cluster.VolumeID]writer{}}
	var err error
	s.sealer, err = identity.NewSealer(identity.NewSealKey())
	s.must(err)
	for i := range hosts {
		h := &host{sim: s, number: i, links: make([]link, hosts)}
		h.assignments, h.containers = &mesh.AssignmentSet{}, map[cluster.AllocationID]*container{}
		h.node = cluster.Node{ID: cluster.NodeID(fmt.Sprintf("%016x", i+1)), Name: fmt.Sprint("host-", i+1),
			Zone: string(rune('a' + i%servers)), Address: fmt.Sprintf("192.0.2.%d:7443", i+1), Apps: true,
			Router: i == 1 || i == 3, Arch: "amd64", FeatureLevel: cluster.FeatureLevel, MemoryBytes: 1100 << 20, CPUMilli: 4000}
		if i < servers {
			h.dir = t.TempDir()
		}
		s.hosts = append(s.hosts, h)
	}
	return s
}

// setUp starts the cluster and deploys the apps, without faults.
func (s *simulation) setUp() {
	for _, h := range s.hosts[:servers] {
		h.start()
	}
	s.propose(command.Bootstrap{By: control.Platform(), Settings: cluster.Settings{ID: "0123456789abcdef",
		Domain: "apps.example.com", FeatureLevel: cluster.FeatureLevel, CAKey: cluster.Secret{Key: "k", Box: []byte("ca")}}})
	for _, h := range s.hosts[1:servers] {
		s.must(s.leaders()[0].Store.AddServer(context.Background(), h.node.ID, store.Voter))
	}
	for _, h := range s.hosts[servers:] {
		h.start()
	}
	for _, a := range apps {
		s.propose(command.CreateApp{By: control.Platform(), Name: a.name})
	}
	s.propose(command.CreateVolume{By: control.Platform(), App: "db", Name: "data"})
	s.propose(command.AttachVolume{By: control.Platform(), App: "db", Name: "data", Process: "db", Path: "/data"})
	time.Sleep(time.Second)
	for _, a := range apps {
		s.propose(a.release("serve"))
	}
	s.awaitRecovery()
}

// restoreCapacity opens all nodes and makes room, so that every replica can run.
func (s *simulation) restoreCapacity() {
	for _, h := range s.hosts {
		s.propose(command.ScheduleNode{By: control.Platform(), ID: h.node.ID, Schedule: cluster.ScheduleOpen})
	}
	s.propose(command.Scale{By: control.Platform(), App: "large", Quantities: map[cluster.ProcessType]int{"web": 4}})
}

// propose commits an idempotent command.
func (s *simulation) propose(c command.Command) {
	s.await(fmt.Sprintf("%T is committed", c), time.Minute, func() bool {
		leaders := s.leaders()
		if len(leaders) == 0 {
			return false
		}
		_, err := leaders[0].Store.Propose(context.Background(), c)
		if cluster.KindOf(err) != cluster.KindUnavailable {
			s.must(err)
		}
		return err == nil
	})
}

func (s *simulation) await(what string, limit time.Duration, done func() bool) {
	for deadline := s.elapsed() + limit; !done(); time.Sleep(100 * time.Millisecond) {
		if s.elapsed() > deadline {
			s.failf("waited %s until %s", limit, what)
		}
	}
}

func (s *simulation) host(id cluster.NodeID) *host {
	return s.hosts[slices.IndexFunc(s.hosts, func(h *host) bool { return h.node.ID == id })]
}

// elapsed uses the monotonic clock, which all hosts share.
func (s *simulation) elapsed() time.Duration { return time.Since(s.began) }

// sleep waits in fake time.
func (s *simulation) sleep(d time.Duration) { time.Sleep(d) }

func (s *simulation) between(low, high time.Duration) time.Duration {
	return low + time.Duration(s.random.Int64N(int64(high-low)+1))
}

func pick[T any](s *simulation, from []T) T { return from[s.random.IntN(len(from))] }

func (s *simulation) tracef(format string, args ...any) {
	_, _ = fmt.Fprintf(s.trace, "%13.9f %s\n", s.elapsed().Seconds(), fmt.Sprintf(format, args...))
}

// failf ends the process, so that the trace ends with the violation. It may be called from any goroutine.
func (s *simulation) failf(format string, args ...any) {
	s.tracef("VIOLATION: "+format, args...)
	fmt.Printf("at %s: %s\n", s.elapsed(), fmt.Sprintf(format, args...))
	os.Exit(1)
}

func (s *simulation) must(err error) {
	if err != nil {
		s.failf("unexpected error: %v", err)
	}
}

// logger returns a logger that writes to the trace until p is killed.
func (s *simulation) logger(p *process) *slog.Logger {
	return slog.New(slog.NewTextHandler(logWriter{p}, &slog.HandlerOptions{
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.Attr{}
			}
			return a
		}}))
}

type logWriter struct{ *process }

func (w logWriter) Write(line []byte) (int, error) {
	if !w.killed {
		w.host.sim.tracef("%s: %s", w.host.node.Name, line[:len(line)-1])
	}
	return len(line), nil
}
