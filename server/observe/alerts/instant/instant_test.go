package instant

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
)

func evaluate(q *Query) string {
	var got []string
	for _, s := range q.Evaluate(Select([]metric.SampleSet{
		{Labels: []string{"node", "x", "zone", ""}, Names: []string{"paas_a", "paas_b"}, Values: []float64{3, 10}},
		{Labels: []string{"node", "y"}, Names: []string{"paas_a"}, Values: []float64{8}},
		{Names: []string{`paas_c{node="x"}`}, Values: []float64{1}},
	}, q.Metrics, time.Unix(100, 0))) {
		got = append(got, fmt.Sprint(s.Labels["node"], "=", s.Value))
	}
	return strings.Join(got, " ")
}

func TestQueriesFollowPromQL(t *testing.T) {
	for query, want := range map[string]string{
		"paas_a == 3":                      "x=3",
		"paas_a != 3":                      "y=8",
		"2 * 2 < paas_a":                   "y=8",
		"100 * paas_a / paas_b >= 30":      "x=30",
		"time() - paas_a - 1":              "x=96 y=91",
		"(paas_a + 1) / 2 > 2":             "y=4.5",
		"paas_a <= floor(paas_b / 4) + 1":  "x=3",
		"paas_a and paas_c":                "x=3",
		"paas_a unless paas_b > 5":         "y=8",
		"paas_b or paas_a":                 "x=10 y=8",
		"paas_b or paas_a and paas_absent": "x=10",
		"paas_absent == 0":                 "",
	} {
		if got := evaluate(Parse(query)); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
}

func TestOtherQueriesAreRefused(t *testing.T) {
	for _, query := range []string{"", "1", "(paas_a", "paas_a >", `paas_a{node="x"}`, "sum(paas_a)", "paas_a > bool 1", "paas_a offset 5m"} {
		if Parse(query) != nil {
			t.Errorf("%q was accepted", query)
		}
	}
}

func TestOnlyRulesAboutReplicasAndRequestsNeedTheMetricsStore(t *testing.T) {
	need := []cluster.AlertName{"replicas-missing", "crash-loop", "out-of-memory", "error-rate", "slow-answers",
		"memory-high", "not-responding", "router-connections", cluster.AlertNoMetrics}
	for _, r := range cluster.DefaultAlertRules() {
		if needs := Parse(r.Query) == nil; needs != slices.Contains(need, r.Name) {
			t.Errorf("%s needs the metrics store: %v", r.Name, needs)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, r := range cluster.DefaultAlertRules() {
		f.Add(r.Query)
	}
	f.Fuzz(func(t *testing.T, query string) {
		if q := Parse(query); q != nil && evaluate(q) != evaluate(Parse("("+query+")")) {
			t.Errorf("parentheses change the result of %q", query)
		}
	})
}
