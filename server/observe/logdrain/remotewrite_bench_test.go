package logdrain

import (
	"context"
	"log/slog"
	"testing"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/scale"
	"paas/server/control/outgoing"
)

// discardingTarget packs lines like its Target, and accepts them without a request.
type discardingTarget struct{ Target }

func (discardingTarget) Send(context.Context, Payload) (string, error) { return "", nil }

// BenchmarkScaleRemoteWrite queues and encodes the samples of all nodes for one metric.SampleInterval.
func BenchmarkScaleRemoteWrite(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		var sets []metric.SampleSet
		for i := range int(size) {
			for _, set := range scale.Samples(size, i) {
				set.Labels = append(set.Labels, "node", scale.Node(i).Name, "zone", scale.Node(i).Zone)
				sets = append(sets, set)
			}
		}
		target, err := New(&cluster.DrainTarget{URL: "prometheus+https://example.com/write"}, outgoing.Guard{})
		if err != nil {
			b.Fatal(err)
		}
		var staleness Staleness
		pump, at := NewPump(discardingTarget{target}, slog.New(slog.DiscardHandler)), scale.Now()
		write := func() {
			at = at.Add(metric.SampleInterval)
			lines := make([]Line, len(sets))
			for i := range sets {
				staleness.Observe(&sets[i], at)
				lines[i] = MetricLine(&sets[i], at)
			}
			pump.AddSamples(append(lines, staleness.Markers()...))
			for pump.deliver(b.Context()) {
			}
		}
		write()
		b.ReportMetric(scale.Measure(b, write).Seconds()/metric.SampleInterval.Seconds(), "cores")
		b.ReportMetric(100*float64(pump.State().Lost)/float64(pump.State().Lost+pump.State().Sent), "%lost")
	})
}
