package server_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/scale"
	"paas/internal/wait"
	"paas/server/servertest"
)

// BenchmarkScaleNewLeader fails if a leader declares a living node down while many reconnect: after its election,
// after the loss of a follower that relayed a third of the sessions, and after a stall of 4 s.
//
// The sessions are real, with mutual TLS. Their agents run in a child process, and send no metrics.
func BenchmarkScaleNewLeader(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		h := stoppedWith(b, scale.Settled(size))
		cause := startBenchAgents(b, h, size)
		h.Start()
		for _, event := range []string{eventElection, eventLostRelay, eventStall} {
			took := cause(event).Took
			_ = wait.Sleep(b.Context(), mesh.MaxRedialDelay+3*mesh.NodeLease)
			if n := nodesEverDown(h, size); n > 0 {
				b.Fatalf("%s: %d nodes were declared down; all had reconnected after %s", event, n, took)
			}
			b.ReportMetric(took.Seconds(), "s-after-"+event)
		}
		b.ReportMetric(0, "ns/op")
	})
}

// BenchmarkScaleReconnect measures only the election of BenchmarkScaleNewLeader, with its costs.
func BenchmarkScaleReconnect(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		h := stoppedWith(b, scale.Settled(size))
		cause := startBenchAgents(b, h, size)
		h.Start()
		before := scale.CPUTime()
		cost := cause(eventElection)
		b.ReportMetric((scale.CPUTime() - before).Seconds(), "leader-cpu-s")
		b.ReportMetric(cost.CPU.Seconds(), "agents-cpu-s")
		b.ReportMetric(cost.Took.Seconds(), "s")
		b.ReportMetric(float64(cost.Dials)/float64(size), "dials/node")
		b.ReportMetric(0, "ns/op")
		if n := nodesEverDown(h, size); n > 0 {
			b.Errorf("%d nodes were declared down", n)
		}
	})
}

// reconnectCost is what the agents spend from an event until all nodes have their assignments again.
type reconnectCost struct {
	Took, CPU time.Duration
	Dials     int64
}

const (
	// benchAgentsDir is the environment variable that makes the test binary call runBenchAgents.
	benchAgentsDir = "PAAS_BENCH_AGENTS_DIR"

	eventElection  = "election"
	eventLostRelay = "lost-relay"
	eventStall     = "stall"
)

// startBenchAgents starts the agents' process. cause triggers an event, and waits for the reconnects.
func startBenchAgents(b *testing.B, h *servertest.Host, size scale.Size) (cause func(event string) reconnectCost) {
	check := func(err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	dir := b.TempDir()
	for i := range int(size) {
		n, err := h.Server.Trust().Authority().NewNode(scale.NodeID(i), identity.RoleAgent, nil, time.Now())
		check(err)
		check(n.Save(filepath.Join(dir, string(n.ID))))
	}
	roster := scale.Change(scale.Unplaced(size), func(d *cluster.Draft) {
		for n := range h.Server.Store.State().Nodes() {
			d.PutNode(*n)
		}
	}).Roster()
	cmd := exec.CommandContext(b.Context(), os.Args[0])
	cmd.Env, cmd.Stderr = append(os.Environ(), benchAgentsDir+"="+dir), os.Stderr
	stdin, err := cmd.StdinPipe()
	check(err)
	stdout, err := cmd.StdoutPipe()
	check(err)
	check(cmd.Start())
	b.Cleanup(func() { _ = cmd.Wait() }) // the context kills it
	requests, responses := json.NewEncoder(stdin), json.NewDecoder(stdout)
	call := func(request any) (cost reconnectCost) {
		check(requests.Encode(request))
		check(responses.Decode(&cost))
		return cost
	}
	call(&benchAgents{Address: h.Listen, Roster: roster, Nodes: int(size), Leader: os.Getpid()})
	return func(event string) reconnectCost { return call(event) }
}

// benchAgents are the sessions of many agents, with the timeouts and retries of package agent.
type benchAgents struct {
	Address string
	Roster  *cluster.Roster
	Nodes   int
	Leader  int // process ID

	identities []*identity.Node
	sessions   []atomic.Pointer[mesh.AgentSession] // by node; nil until it has its assignments
	dials      atomic.Int64
	// outage is held while agents have not noticed that their server is gone.
	outage sync.RWMutex
}

// runBenchAgents reads a benchAgents and then events from stdin, and responds to each with a reconnectCost.
func runBenchAgents(dir string) error {
	requests, responses := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var a benchAgents
	if err := requests.Decode(&a); err != nil {
		return err
	}
	a.sessions = make([]atomic.Pointer[mesh.AgentSession], a.Nodes)
	for i := range a.Nodes {
		n, err := identity.LoadNode(filepath.Join(dir, string(scale.NodeID(i))))
		if err != nil {
			return err
		}
		a.identities = append(a.identities, n)
	}
	for cost := (reconnectCost{}); ; {
		var event string
		if err := errors.Join(responses.Encode(cost), requests.Decode(&event)); err != nil {
			return err
		}
		start, cpu, dials := time.Now(), scale.CPUTime(), a.dials.Load()
		if err := errors.Join(a.cause(context.Background(), event), a.awaitAll(context.Background())); err != nil {
			return fmt.Errorf("%s: %w", event, err)
		}
		cost = reconnectCost{Took: time.Since(start), CPU: scale.CPUTime() - cpu, Dials: a.dials.Load() - dials}
	}
}

func (a *benchAgents) cause(ctx context.Context, event string) error {
	switch event {
	case eventElection:
		for i := range a.Nodes {
			go a.run(ctx, i)
		}
	case eventLostRelay:
		a.outage.Lock()
		defer a.outage.Unlock()
		for i := 0; i < a.Nodes; i += 3 {
			if s := a.sessions[i].Load(); s != nil {
				go s.Close()
			}
		}
		return wait.Sleep(ctx, mesh.NodeLease-mesh.HeartbeatInterval)
	case eventStall:
		return errors.Join(syscall.Kill(a.Leader, syscall.SIGSTOP), wait.Sleep(ctx, mesh.NodeLease),
			syscall.Kill(a.Leader, syscall.SIGCONT))
	}
	return nil
}

// awaitAll waits until all nodes are connected at the same time.
func (a *benchAgents) awaitAll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	for {
		missing := 0
		for i := range a.sessions {
			if a.sessions[i].Load() == nil {
				missing++
			}
		}
		if missing == 0 {
			return nil
		}
		if err := wait.Sleep(ctx, 100*time.Millisecond); err != nil {
			return fmt.Errorf("%d nodes have no assignments: %w", missing, err)
		}
	}
}

func (a *benchAgents) run(ctx context.Context, node int) {
	for failures := 1; ; failures++ {
		a.outage.RLock()
		delay := mesh.RedialDelay(failures, len(a.Roster.Members))
		a.outage.RUnlock()
		_ = wait.Sleep(ctx, delay/2+rand.N(delay/2))
		if a.session(ctx, node) >= 5*time.Second {
			failures = 0
		}
	}
}

// session runs one session, and returns how long it was open.
func (a *benchAgents) session(ctx context.Context, node int) time.Duration {
	dialing, cancel := context.WithTimeout(ctx, mesh.DialTimeout(len(a.Roster.Members)))
	defer cancel()
	a.dials.Add(1)
	conn, err := servertest.DialTLS(dialing, a.Address, a.identities[node].ClientConfig(mesh.ALPNSession))
	if err != nil {
		return 0
	}
	s, err := mesh.NewAgentSession(ctx, mesh.SessionConfig{Conn: conn, Hello: mesh.Hello{Node: scale.Node(node)},
		Roster: a.Roster, Calls: struct{ mesh.NodeCalls }{}, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return 0
	}
	defer a.sessions[node].Store(nil)
	opened := time.Now()
	_ = s.Run(ctx, func(d mesh.Desired) { // every session ends with an error
		if d.Assignments != nil {
			a.sessions[node].Store(s)
		}
	})
	return time.Since(opened)
}
