package router

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// This also holds for any status if an app got requests before its first reading. Statuses that never occur are
// omitted.
func TestCountsBeginAtZero(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("new.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/missing" {
			w.WriteHeader(http.StatusNotFound)
		}
	})))))
	client := r.client(t)
	ask := func(path string, n int) {
		t.Helper()
		for range n {
			get(t, client, "https://new.localhost"+path)
		}
		await.True(t, "all requests to be counted", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			l := r.loads["app"]
			return l.requests.Load() == l.classes[2].Load()+l.classes[4].Load()
		})
	}
	good, bad, all := metric.RouterRequests+`{code_class="2xx"}`,
		metric.RouterRequests+`{code_class="4xx"}`, metric.RouterDurations+"_count"
	reading := func(when string, want map[string]float64) {
		t.Helper()
		got := map[string]float64{}
		for _, reading := range r.Readings() {
			for i, name := range reading.Names {
				if slices.Contains([]string{good, bad, all, metric.RouterErrors}, strings.TrimSuffix(name, `{code="H-busy"}`)) {
					got[name] = reading.Values[i]
				}
			}
		}
		if !maps.Equal(got, want) {
			t.Errorf("%s: %v, want %v", when, got, want)
		}
	}
	ask("/", 3)
	reading("the first reading", map[string]float64{good: 0, all: 0})
	ask("/", 2)
	reading("the second", map[string]float64{good: 5, all: 5})
	ask("/missing", 4)
	reading("with answers of another kind", map[string]float64{good: 5, bad: 0, all: 9})
	reading("after that", map[string]float64{good: 5, bad: 4, all: 9})
}

// An alert on the absence of requests needs series with zeros.
func TestRunningAppsAreReportedBeforeTheirFirstRequest(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	route := func(app cluster.AppName, idle, wakes bool) cluster.Route {
		return cluster.Route{App: app, Host: cluster.Hostname(app + ".localhost"), Internal: true, Idle: idle, Wakes: wakes}
	}
	r.SetTable(tableOf(1, route("asleep", true, true), route("running", false, false), route("undeployed", true, false)))
	reported := func() (apps []string) {
		for _, set := range r.Readings() {
			if slices.Contains(set.Names, metric.RouterActive) {
				apps = append(apps, set.Labels[1])
			}
		}
		return apps
	}
	if got := reported(); !slices.Equal(got, []string{"asleep", "running"}) {
		t.Errorf("before any request: %q", got)
	}
	get(t, r.client(t), "https://undeployed.localhost/")
	await.True(t, "the app with a request to be reported", func() bool { return len(reported()) == 3 })
}
