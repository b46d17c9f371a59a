package observe

import (
	"strings"
	"testing"

	"paas/cluster"
	"paas/cluster/metric"
)

func TestExposition(t *testing.T) {
	host := metric.SampleSet{Labels: []string{"node", `a "b"`, "zone", "z"}}
	host.Add(metric.NodeUp, 1)
	var whole metric.SampleSet
	whole.Add(metric.Servers, 3)
	app := metric.SampleSet{Labels: []string{"app", "blog"}}
	app.Add(metric.RouterDurations+`_bucket{le="0.1"}`, 2)
	app.Add(metric.RouterDurations+"_count", 2.5)
	app.Add(`jobs{queue="mail"}`, 7)
	var text strings.Builder
	if err := writeExposition(&text, []metric.SampleSet{host, whole, app}); err != nil {
		t.Fatal(err)
	}
	want := `jobs{app="blog",queue="mail"} 7
# HELP paas_node_up 1 if the node's agent is responding, else 0
# TYPE paas_node_up gauge
paas_node_up{node="a \"b\"",zone="z"} 1
# HELP paas_router_request_duration_seconds Time to the first byte of an app's response, in seconds
# TYPE paas_router_request_duration_seconds histogram
paas_router_request_duration_seconds_bucket{app="blog",le="0.1"} 2
paas_router_request_duration_seconds_count{app="blog"} 2.5
# HELP paas_servers Number of servers, including those that are still joining
# TYPE paas_servers gauge
paas_servers 3
`
	if text.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", &text, want)
	}
}

func TestQueriesHaveOneNumber(t *testing.T) {
	for name, c := range map[string]struct {
		kind, result string
		want         float64
		err          cluster.Kind
	}{
		"a scalar":             {"scalar", `[1700000000,"2.5"]`, 2.5, cluster.KindInternal},
		"one element":          {"vector", `[{"metric":{},"value":[1700000000,"730"]}]`, 730, cluster.KindInternal},
		"two elements":         {"vector", `[{"value":[1,"1"]},{"value":[1,"2"]}]`, 0, cluster.KindInvalid},
		"nothing":              {"vector", `[]`, 0, cluster.KindNotFound},
		"nothing by nothing":   {"vector", `[{"value":[1,"NaN"]}]`, 0, cluster.KindNotFound},
		"something by nothing": {"vector", `[{"value":[1,"+Inf"]}]`, 0, cluster.KindNotFound},
		"a range":              {"matrix", `[]`, 0, cluster.KindInvalid},
	} {
		if got, err := oneNumber(c.kind, []byte(c.result)); got != c.want || err != nil && cluster.KindOf(err) != c.err ||
			(err == nil) != (c.err == cluster.KindInternal) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}
