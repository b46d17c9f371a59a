package ui

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

// An app whose only request failed long ago is healthy now. The charts still show the failure.
func TestOldFailuresAreOnlyInCharts(t *testing.T) {
	now := time.Date(2026, 1, 2, 10, 0, 0, 0, time.UTC)
	start := now.Add(-hour)
	at := func(labels map[string]string, ago time.Duration, v float64) []api.Series {
		return []api.Series{{Labels: labels, Points: []api.Point{{At: now.Add(-ago), Value: v}}}}
	}
	blog := map[string]string{"app": "blog"}
	f := clusterFacts{apps: []api.AppInfo{{App: cluster.App{Name: "blog", Current: 1}, Healthy: 1, Wanted: 1}}, start: start,
		past: trafficSeries{at(blog, 5*time.Minute, 0.003), at(blog, 5*time.Minute, 0.003), nil},
		now:  trafficSeries{at(blog, 0, 0), at(blog, 0, 0), nil}}
	if row := overviewOf(&f, now).Apps[0]; row.Errors != "0" || row.HighErrorRate || row.ErrorRates.Line == "" {
		t.Errorf("the list says %+v", row)
	}
	times := timeAxisOf(now, hour)
	if c := chartOf("Response time, p95", " ms", "hot", at(nil, 5*time.Minute, 20), times); c.Now != "" || c.Line == "" {
		t.Errorf("the chart of something that was measured 5 min ago says %q now", c.Now)
	}
	if c := chartOf("Response time, p95", " ms", "hot", at(nil, times.step, 20), times); c.Now != "20 ms" {
		t.Errorf("the chart says %q now, want 20 ms", c.Now)
	}
}
