package observe

import (
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/observe/logdrain"
	"paas/telemetry"
)

// queueMetrics queues samples, and the stale markers of ended series, on each metrics drain whose filter matches.
func (s *drainService) queueMetrics(moments []telemetry.Moment) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	st := s.Store.State()
	apps := map[*logdrain.Pump]cluster.AppName{} // "" for a drain of the whole cluster
	for _, r := range s.pumps {                  // map order does not matter
		if d := r.current(st); d != nil && d.ReceivesMetrics() {
			apps[r.pump] = d.App
		}
	}
	if len(apps) == 0 {
		return
	}
	wanted := func(labels []string) bool {
		for _, app := range apps {
			if isOfApp(labels, app) {
				return true
			}
		}
		return false
	}
	var lines []logdrain.Line
	for _, m := range moments {
		for i := range m.Readings {
			r, at := &m.Readings[i], time.UnixMilli(m.At)
			if !wanted(r.Labels) {
				r = &metric.SampleSet{} // it only advances the time
			}
			s.staleness.Observe(r, at)
			if len(r.Names) > 0 {
				lines = append(lines, logdrain.MetricLine(r, at))
			}
		}
	}
	lines = append(lines, s.staleness.Markers()...)
	for pump, app := range apps {
		own := slices.DeleteFunc(slices.Clone(lines), func(l logdrain.Line) bool { return !isOfApp(l.Labels, app) })
		if len(own) > 0 {
			pump.AddSamples(own)
		}
	}
}

// isOfApp reports whether labels belong to app. All labels belong to "".
func isOfApp(labels []string, app cluster.AppName) bool {
	return app == "" || app == cluster.AppName(metric.Label(labels, "app"))
}
