package observe

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/observe/logdrain"
	"paas/store/command"
	"paas/telemetry"
)

// recordingTarget keeps the lines that it is asked to send.
type recordingTarget struct{ lines []logdrain.Line }

func (r *recordingTarget) Pack(lines []logdrain.Line) logdrain.Payload {
	r.lines = append(r.lines, lines...)
	return nil
}
func (*recordingTarget) Send(context.Context, logdrain.Payload) (string, error) { return "", nil }
func (*recordingTarget) Address() string                                        { return "" }
func (*recordingTarget) Close()                                                 {}

func TestDrainOfAnAppGetsOnlyItsStaleMarkers(t *testing.T) {
	s, target := newDrainService(controltest.New(t), nil), &recordingTarget{}
	controltest.CreateApp(t, s.Plane, "blog")
	controltest.Propose(t, s.Plane, command.AddDrain{By: control.Platform(), Drain: cluster.Drain{Name: "prom", App: "blog",
		Address: "prometheus+https://example.com", Target: cluster.Secret{Key: "k", Box: []byte("b")}}})
	d, _ := s.Store.State().Drain("prom")
	pump := logdrain.NewPump(target, slog.New(slog.DiscardHandler))
	s.pumps["prom"] = &runningDrain{name: "prom", createdAt: d.CreatedAt, pump: pump}
	up := func(labels ...string) metric.SampleSet {
		return metric.SampleSet{Labels: labels, Names: []string{"up"}, Values: []float64{1}}
	}
	now, readings := time.Now(), []metric.SampleSet{up("node", "h1"), up("app", "blog"), up("app", "shop")}
	for range 6 {
		s.queueMetrics([]telemetry.Moment{{At: now.UnixMilli(), Readings: readings}})
		now, readings = now.Add(metric.SampleInterval), readings[:1]
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	pump.Run(ctx) // flushes the queue
	var got []string
	for _, l := range target.lines {
		got = append(got, l.Labels[1]+" "+l.Fields[1])
	}
	if want := []string{"blog 1", "blog stale"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
