package observe_test

import (
	"bytes"
	"context"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/scale"
	"paas/server/apps/autoscale"
	"paas/server/apps/jobs"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/fleet"
	"paas/server/observe"
	"paas/server/observe/alerts"
	"paas/store"
	"paas/store/codec"
)

// BenchmarkScaleIdleLeader reports the cores that a leader needs while nothing changes. It decodes the heartbeats of all
// nodes, and runs the leader's loops for nodes, autoscaling, metrics and alerts on a real store, in fake time. It has no
// sockets, no process of the metrics store, and no loops of databases.
func BenchmarkScaleIdleLeader(b *testing.B) { benchmarkIdleLeader(b, true) }

// BenchmarkIdleLeaderOfOlderAgents is the same with agents that do not pack their metrics.
func BenchmarkIdleLeaderOfOlderAgents(b *testing.B) { benchmarkIdleLeader(b, false) }

func benchmarkIdleLeader(b *testing.B, packed bool) {
	const warmUp, measured = 35, 60 // seconds
	scale.Run(b, func(b *testing.B, size scale.Size) {
		defer debug.SetGCPercent(debug.SetGCPercent(100))
		inBubble(b, func(t *testing.T) {
			time.Sleep(time.Until(scale.Now()))
			agents := newAgents(t, size, packed)
			p := leaderOf(t, scale.InUse(size))
			before := liveHeap()
			f := startLoops(t, p)
			agents.report(t, f, warmUp)
			heap := liveHeap() - before
			agents.sent = 0
			index, start := p.Store.State().Index(), scale.CPUTime()
			for b.Loop() {
				agents.report(t, f, measured)
			}
			seconds := float64(b.N * measured)
			b.ReportMetric((scale.CPUTime()-start).Seconds()/seconds, "cores")
			b.ReportMetric(float64(heap)/1e6, "heap-MB")
			b.ReportMetric(float64(agents.sent)/1e6/seconds, "received-MB/s")
			b.ReportMetric(0, "ns/op")
			if p.Store.State().Index() != index {
				t.Error("the state changed, so the leader was not idle")
			}
		})
	})
}

// inBubble runs f once in fake time, which package synctest offers only to tests.
func inBubble(b *testing.B, f func(*testing.T)) {
	ran := false
	test := testing.InternalTest{Name: "Bubble", F: func(t *testing.T) {
		if !ran { // -count repeats tests, too
			ran = true
			synctest.Test(t, f)
		}
	}}
	if !testing.RunTests(func(_, _ string) (bool, error) { return true, nil }, []testing.InternalTest{test}) {
		b.FailNow()
	}
}

func liveHeap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// leaderOf returns the Plane of a leader with the state st.
func leaderOf(t *testing.T, st *cluster.State) *control.Plane {
	var backup bytes.Buffer
	dir := t.TempDir()
	must(t, codec.WriteBackup(&backup, st))
	must(t, store.RestoreBackup(dir, controltest.NodeID, &backup))
	s, err := store.Open(store.Config{Dir: dir, Node: controltest.NodeID})
	must(t, err)
	controltest.Run(t, control.Loop{Name: "store", Run: s.Run})
	<-s.LeaderChanges()
	p := control.New(control.Config{Store: s, Self: controltest.NodeID})
	t.Cleanup(p.BeginTerm(context.Background()))
	return p
}

func startLoops(t *testing.T, p *control.Plane) *fleet.Fleet {
	o, err := observe.New(p, observe.Config{})
	must(t, err)
	f := fleet.New(p, fleet.Config{Samples: o.AddSamples})
	var loops []control.Loop
	for _, part := range []control.Part{
		f.Part(), o.Part(), jobs.New(p, nil).Part(), alerts.New(p, o.Metrics(), nil).Part(),
		autoscale.New(p, f.Loads(), o.Metrics()).Part(),
	} {
		loops = append(loops, slices.Concat(part.Leading, part.Always)...)
		if part.Metrics != nil {
			o.AddSource(part.Metrics)
		}
	}
	controltest.Run(t, loops...)
	return f
}

// heartbeat has the fields of a session's message that agents set in each heartbeat.
type heartbeat struct {
	Heartbeat bool                `cbor:"4,keyasint,omitempty"`
	Space     []cluster.Space     `cbor:"9,keyasint,omitempty"`
	Usage     *cluster.Usage      `cbor:"13,keyasint,omitempty"`
	Readings  []metric.SampleSet  `cbor:"14,keyasint,omitempty"`
	Packed    *mesh.PackedMetrics `cbor:"17,keyasint,omitempty"`
}

// agent holds the encoded heartbeats of a node, and the server's side of its session.
type agent struct {
	id                        cluster.NodeID
	plain, first, withSamples []byte
	unpacker                  mesh.MetricsUnpacker
}

type agents struct {
	all          []agent
	second, sent int
}

func newAgents(t *testing.T, size scale.Size, packed bool) *agents {
	a := &agents{}
	for i := range int(size) {
		var packer *mesh.MetricsPacker
		if packed {
			packer = &mesh.MetricsPacker{}
		}
		encode := func(samples []metric.SampleSet) []byte {
			h := mesh.Heartbeat{Usage: scale.Usage(size, i), Readings: samples}
			m := heartbeat{Heartbeat: true, Space: []cluster.Space{{Path: "/var/lib/paas", TotalBytes: 1 << 40, FreeBytes: 1 << 39}}}
			m.Packed = packer.Pack(&h)
			m.Usage, m.Readings = h.Usage, h.Readings
			data, err := mesh.Marshal(m)
			must(t, err)
			return data
		}
		samples := scale.Samples(size, i)
		a.all = append(a.all, agent{id: scale.NodeID(i), plain: encode(nil), first: encode(samples), withSamples: encode(samples)})
	}
	return a
}

// report delivers the heartbeats of some seconds. Each node adds samples to every fifth.
func (a *agents) report(t *testing.T, f *fleet.Fleet, seconds int) {
	for range seconds {
		for i := range a.all {
			node := &a.all[i]
			data := node.plain
			if (i+a.second)%5 == 0 {
				data = node.withSamples
				if a.second < 5 {
					data = node.first
				}
			}
			var m heartbeat
			must(t, mesh.Unmarshal(data, &m))
			h := mesh.Heartbeat{Space: m.Space, Usage: m.Usage, Readings: m.Readings}
			must(t, node.unpacker.Unpack(m.Packed, &h))
			f.NodeAlive(node.id, h)
			a.sent += len(data)
		}
		a.second++
		time.Sleep(time.Second)
	}
}

func must(t *testing.T, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}
