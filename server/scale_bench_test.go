package server_test

import (
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/scale"
	"paas/internal/wait"
	"paas/server"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store"
	"paas/store/command"
)

// stoppedWith returns a stopped server whose state has the records of large, too.
func stoppedWith(b *testing.B, large *cluster.State) *servertest.Host {
	h := servertest.NewHost(b)
	h.Stop()
	own, all := h.Server.Store.State().Snapshot(), large.Snapshot()
	all.Index, all.Settings, all.Tokens = own.Index+all.Index, own.Settings, own.Tokens
	all.Nodes = append(all.Nodes, own.Nodes...)
	dir := server.PathsOf(h.Dir).Raft
	if err := os.RemoveAll(dir); err != nil {
		b.Fatal(err)
	}
	if err := store.Create(dir, h.Server.Self, all.State()); err != nil {
		b.Fatal(err)
	}
	return h
}

// BenchmarkScaleUnrelatedChange measures a whole leader's CPU time for an audit event, including the write to Raft's
// log. It compares short periods with and without such changes, in random order and with the garbage collector paused.
// Periodic work comes in bursts that cost far more than the changes, so the median varies much less than the mean.
func BenchmarkScaleUnrelatedChange(b *testing.B) {
	const period, changes, rounds = 250 * time.Millisecond, 4, 120 // no loop is rate-limited at 16 changes a second
	scale.Run(b, func(b *testing.B, size scale.Size) {
		h := stoppedWith(b, scale.InUse(size))
		h.Start()
		spend := func(change bool) float64 {
			for i := range int(size) {
				h.Server.Components().Fleet.NodeAlive(scale.NodeID(i), mesh.Heartbeat{})
			}
			start, cpu := time.Now(), scale.CPUTime()
			for i := range changes {
				if change {
					event := command.Audit{By: control.Platform(), Action: "scale.test", Text: "unrelated"}
					h.Propose(event)
				}
				_ = wait.Sleep(b.Context(), time.Until(start.Add(period*time.Duration(i+1)/changes)))
			}
			return (scale.CPUTime() - cpu).Seconds() * 1000 / changes
		}
		for range 3 * metric.SampleInterval / period {
			spend(true) // each loop reads the whole state once
		}
		defer debug.SetGCPercent(debug.SetGCPercent(-1))
		order, sum := rand.New(rand.NewPCG(1, 2)), 0.0
		var extra []float64
		for i := range rounds {
			if i%20 == 0 {
				runtime.GC()
			}
			first := order.IntN(2) == 0
			d := spend(first) - spend(!first)
			if !first {
				d = -d
			}
			extra, sum = append(extra, d), sum+d
		}
		if n := nodesEverDown(h, size); n > 0 {
			b.Errorf("%d nodes were declared down, which distorts the result", n)
		}
		slices.Sort(extra)
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(extra[rounds/2], "median-cpu-ms/change")
		b.ReportMetric(sum/rounds, "mean-cpu-ms/change")
	})
}

// nodesEverDown counts the nodes of package scale whose state has changed.
func nodesEverDown(h *servertest.Host, size scale.Size) (count int) {
	for i := range int(size) {
		if n, err := h.Server.Store.State().Node(scale.NodeID(i)); err != nil || !n.StateAt.Equal(scale.Created()) {
			count++
		}
	}
	return count
}
