package ui

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/ui/chart"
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
	times := chart.AxisOf(now, hour)
	if c := chart.Of(chart.Metric{Title: "Response time, p95", Unit: " ms", Class: "hot"}, at(nil, 5*time.Minute, 20), times); c.Now != "" || c.Line == "" {
		t.Errorf("the chart of something that was measured 5 min ago says %q now", c.Now)
	}
	if c := chart.Of(chart.Metric{Title: "Response time, p95", Unit: " ms", Class: "hot"}, at(nil, times.Step, 20), times); c.Now != "20 ms" {
		t.Errorf("the chart says %q now, want 20 ms", c.Now)
	}
}

func TestOverviewListsProblems(t *testing.T) {
	well := api.AppInfo{App: cluster.App{Name: "blog", Current: 1}, Healthy: 1, Wanted: 1}
	down := api.AppInfo{App: cluster.App{Name: "shop", Current: 1}, Wanted: 1}
	idle := api.AppInfo{App: cluster.App{Name: "mail", Current: 1, Stopped: []cluster.ProcessType{"web"}}}
	up := api.NodeInfo{Node: cluster.Node{Name: "a", Zone: "x", State: cluster.NodeUp}}
	gone := api.NodeInfo{Node: cluster.Node{Name: "b", Zone: "x", State: cluster.NodeDown}}
	for want, f := range map[string]clusterFacts{
		"blog is healthy":                  {apps: []api.AppInfo{well}, nodes: []api.NodeInfo{up}},
		"You have no apps yet":             {},
		"All 2 apps are healthy":           {apps: []api.AppInfo{well, well}, nodes: []api.NodeInfo{up}},
		"mail: stopped":                    {apps: []api.AppInfo{idle}, nodes: []api.NodeInfo{up}},
		"1 app is healthy":                 {apps: []api.AppInfo{well, idle}, nodes: []api.NodeInfo{up}},
		"No apps are running":              {apps: []api.AppInfo{idle, idle}, nodes: []api.NodeInfo{up}},
		"1 app needs attention":            {apps: []api.AppInfo{well, down}, nodes: []api.NodeInfo{up}},
		"1 node needs attention":           {apps: []api.AppInfo{well, well}, nodes: []api.NodeInfo{up, gone}},
		"2 apps and 1 node need attention": {apps: []api.AppInfo{well, down, down}, nodes: []api.NodeInfo{up, gone}},
	} {
		if got := overviewOf(&f, time.Now()); got.Heading != want {
			t.Errorf("got %q, want %q", got.Heading, want)
		}
	}
}
