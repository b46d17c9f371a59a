package server

import (
	"os"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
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
