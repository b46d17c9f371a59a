package server

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/identity"
	"paas/scripts/scale"
	"paas/server/control"
	"paas/store"
	"paas/store/command"
	"paas/wait"
)

// stoppedWith returns a stopped server whose state has the records of large, too.
func stoppedWith(b *testing.B, large *cluster.State) *host {
	h := newHost(b)
	h.stop()
	own, all := h.server.Store.State().Snapshot(), large.Snapshot()
	all.Index, all.Settings, all.Tokens = own.Index+all.Index, own.Settings, own.Tokens
	all.Nodes = append(all.Nodes, own.Nodes...)
	dir := layout{dir: h.dir}.raft()
	if err := os.RemoveAll(dir); err != nil {
		b.Fatal(err)
	}
	if err := store.Create(dir, h.server.Self, all.State()); err != nil {
		b.Fatal(err)
	}
	return h
}

// BenchmarkScaleUnrelatedChange measures a whole leader's CPU time for an audit event, including the write to Raft's
// log. It compares periods with and without such changes, in turn and with the garbage collector paused.
func BenchmarkScaleUnrelatedChange(b *testing.B) {
	const period, changes, rounds = metric.SampleInterval, 80, 4 // no loop is rate-limited at 16 changes a second
	scale.Run(b, func(b *testing.B, size scale.Size) {
		h := stoppedWith(b, scale.InUse(size))
		h.start()
		alive := func() {
			for i := range int(size) {
				h.server.fleet.NodeAlive(scale.NodeID(i), mesh.Heartbeat{})
			}
		}
		spend := func(change func()) time.Duration {
			runtime.GC()
			defer debug.SetGCPercent(debug.SetGCPercent(-1))
			start, cpu := time.Now(), scale.CPUTime()
			for i := range changes {
				if change(); i%10 == 0 {
					alive()
				}
				_ = wait.Sleep(b.Context(), time.Until(start.Add(period*time.Duration(i+1)/changes)))
			}
			return scale.CPUTime() - cpu
		}
		audit := func() {
			event := command.Audit{By: control.Platform(), Action: "scale.test", Text: "unrelated"}
			if _, err := h.server.Store.Propose(b.Context(), event); err != nil {
				b.Fatal(err)
			}
		}
		for range 3 {
			spend(audit) // each loop reads the whole state once
		}
		var extra time.Duration
		for range rounds {
			extra += spend(audit) - spend(func() {})
		}
		if n := nodesEverDown(h, size); n > 0 {
			b.Errorf("%d nodes were declared down, which distorts the result", n)
		}
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(extra.Seconds()*1000/(rounds*changes), "cpu-ms/change")
	})
}

// nodesEverDown counts the nodes of package scale whose state has changed.
func nodesEverDown(h *host, size scale.Size) (count int) {
	for i := range int(size) {
		if n, err := h.server.Store.State().Node(scale.NodeID(i)); err != nil || !n.StateAt.Equal(scale.Created()) {
			count++
		}
	}
	return count
}

// BenchmarkScaleNewLeader lets all nodes connect at once to a server that has just become the leader, and counts those
// that it declares down. The sessions are real, with mutual TLS. Their agents run in this process, so they compete with
// the leader for CPU time; they send no metrics.
func BenchmarkScaleNewLeader(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		h := stoppedWith(b, scale.Settled(size))
		roster := scale.Change(scale.Unplaced(size), func(d *cluster.Draft) {
			for n := range h.server.Store.State().Nodes() {
				d.PutNode(*n)
			}
		}).Roster()
		agents := &benchAgents{address: h.listen, roster: roster}
		var nodes []*identity.Node
		for i := range int(size) {
			n, err := h.server.trust.authority.NewNode(scale.NodeID(i), identity.RoleAgent, nil, time.Now())
			if err != nil {
				b.Fatal(err)
			}
			nodes = append(nodes, n)
		}
		h.start()
		ctx, cancel := context.WithCancel(b.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		start := time.Now()
		for i, n := range nodes {
			running.Go(func() { agents.run(ctx, n, scale.Node(i)) })
		}
		for agents.served.Load() < int64(size) {
			if _ = wait.Sleep(ctx, 100*time.Millisecond); time.Since(start) > 3*time.Minute {
				b.Errorf("after 3 minutes, only %d agents have their assignments", agents.served.Load())
				break
			}
		}
		b.ReportMetric(time.Since(start).Seconds(), "s-until-connected")
		_ = wait.Sleep(ctx, mesh.MaxRedialDelay+2*mesh.NodeLease)
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(float64(nodesEverDown(h, size)), "declared-down")
		b.ReportMetric(float64(agents.opened.Load())/float64(size), "sessions/node")
	})
}

// benchAgents are the sessions of many agents, with the timeouts and retries of package agent.
type benchAgents struct {
	address string
	roster  *cluster.Roster
	opened  atomic.Int64 // sessions so far
	served  atomic.Int64 // open sessions that have received assignments
}

func (a *benchAgents) run(ctx context.Context, id *identity.Node, n cluster.Node) {
	for failures := 1; ctx.Err() == nil; failures++ {
		delay := mesh.RedialDelay(failures, len(a.roster.Members))
		_ = wait.Sleep(ctx, delay/2+rand.N(delay/2))
		_ = a.session(ctx, id, n) // the benchmark counts the sessions
	}
}

func (a *benchAgents) session(ctx context.Context, id *identity.Node, n cluster.Node) error {
	dialing, cancel := context.WithTimeout(ctx, mesh.NodeLease/4)
	defer cancel()
	conn, err := dialTLS(dialing, a.address, id.ClientConfig(mesh.ALPNSession))
	if err != nil {
		return err
	}
	s, err := mesh.NewAgentSession(ctx, mesh.SessionConfig{Conn: conn, Hello: mesh.Hello{Node: n}, Roster: a.roster,
		Calls: struct{ mesh.NodeCalls }{}, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	a.opened.Add(1)
	served := false
	err = s.Run(ctx, func(d mesh.Desired) {
		if d.Assignments != nil && !served {
			served = true
			a.served.Add(1)
		}
	})
	if served {
		a.served.Add(-1)
	}
	return err
}
