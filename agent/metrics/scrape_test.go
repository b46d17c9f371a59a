package metrics

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
)

func TestScraperReadsAppsOwnMetrics(t *testing.T) {
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/metrics":
			fmt.Fprint(w, `# HELP jobs_total Jobs
# TYPE jobs_total counter
jobs_total{queue="mail",app="other"} 12 1700000000000
jobs_total{ } 3
temperature	-1.5e3	1700000000000
paas_node_up 0
broken{queue="mail 1
9lives 1
`)
		case "/away":
			http.Redirect(w, r, "/metrics", http.StatusFound)
		default:
			http.NotFound(w, r)
		}
	}))
	defer app.Close()
	_, port, _ := strings.Cut(strings.TrimPrefix(app.URL, "http://"), ":")
	s := newScraper(nil, nil)
	for where, want := range map[string]string{
		"/metrics":              "map[jobs_total:3 jobs_total{exported_app=\"other\",queue=\"mail\"}:12 paas_instance_metrics_left_out:3 paas_instance_metrics_read:1 temperature:-1500]",
		":" + port + "/metrics": "map[jobs_total:3 jobs_total{exported_app=\"other\",queue=\"mail\"}:12 paas_instance_metrics_left_out:3 paas_instance_metrics_read:1 temperature:-1500]",
		"/away":                 "map[paas_instance_metrics_left_out:0 paas_instance_metrics_read:0]",
		"/nothing":              "map[paas_instance_metrics_left_out:0 paas_instance_metrics_read:0]",
	} {
		address := strings.TrimPrefix(app.URL, "http://")
		if strings.HasPrefix(where, ":") {
			address = "127.0.0.1:1"
		}
		r := s.read(t.Context(), scrapeTarget{labels: []string{"app", "blog"}, address: address, metrics: where})
		got := map[string]float64{}
		for i, name := range r.Names {
			got[name] = r.Values[i]
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%s:\n got %v\nwant %s", where, got, want)
		}
	}
}

func TestOnlyRunningReplicasWithMetricsAreScraped(t *testing.T) {
	paths := map[cluster.AllocationID]string{"a-1": "/metrics", "a-2": "", "a-3": "/metrics"}
	m := New(Config{
		Assignment: func(id cluster.AllocationID) (mesh.Assignment, bool) {
			return mesh.Assignment{ID: id, App: "blog", Type: "web", Process: cluster.Process{Metrics: paths[id]}}, true
		},
		Observed: func() map[cluster.AllocationID]cluster.Observation {
			return map[cluster.AllocationID]cluster.Observation{"a-1": {Address: "172.18.0.2:80"},
				"a-2": {Address: "172.18.0.3:80"}, "a-3": {}}
		},
	})
	if all := m.scrapeTargets(); len(all) != 1 || all[0].address != "172.18.0.2:80" {
		t.Errorf("targets %+v", all)
	}
}

func FuzzParseExposition(f *testing.F) {
	f.Add("a 1\nb{c=\"d\",e=\"\\\\\"} NaN 3\n")
	f.Add("a{b=\"\\")
	f.Fuzz(func(t *testing.T, text string) {
		var r metric.SampleSet
		if _, err := parseExposition(strings.NewReader(text), &r, 5); len(r.Names) > 5 || len(r.Names) != len(r.Values) {
			t.Errorf("%d names, %d values, %v", len(r.Names), len(r.Values), err)
		}
		for _, name := range r.Names {
			base, labels, ok := metric.SplitSeries(name)
			if !ok || !model.LegacyValidation.IsValidMetricName(base) || metric.JoinSeries(base, labels) != name {
				t.Errorf("%q", name)
			}
		}
	})
}

func TestLabelValuesAndQuotedNamesAreKept(t *testing.T) {
	for line, want := range map[string][]string{
		`jobs{queue="a \"b\",c=\"\\ \n}",x="\\"} 1`:      {"jobs", "queue", "a \"b\",c=\"\\ \n}", "x", `\`},
		`{"http.requests","http.route"="/é",empty=""} 1`: {"http_requests", "http_route", "/é"},
		`jobs{a="1",a="2"} 1`:                            nil,
		`jobs{__name__="paas_node_up"} 1`:                nil,
		`{"paas.node.up"} 1`:                             nil,
		`{""} 1`:                                         nil,
	} {
		var r metric.SampleSet
		var got []string
		left, err := parseExposition(strings.NewReader(line), &r, 1)
		for _, name := range r.Names {
			metric, labels, _ := metric.SplitSeries(name)
			got = append([]string{metric}, labels...)
		}
		if err != nil || !slices.Equal(got, want) || left+len(r.Names) != 1 {
			t.Errorf("%s: %q with %d left out, %v; want %q", line, got, left, err, want)
		}
	}
}
