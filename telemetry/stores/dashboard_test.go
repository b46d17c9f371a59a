package stores

import (
	"encoding/json"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster/metric"
	"paas/internal/testutil/fixture"
)

// TestDashboardQueriesKnownMetrics: every query of the Grafana dashboard can be evaluated, and
// names metrics that exist.
func TestDashboardQueriesKnownMetrics(t *testing.T) {
	text := fixture.ReadFile(t, filepath.Join("..", "..", "docs", "grafana.json"))
	var queries []string
	var walk func(v any)
	walk = func(v any) {
		switch v := v.(type) {
		case map[string]any:
			if q, ok := v["expr"].(string); ok {
				queries = append(queries, q)
			}
			for _, w := range v {
				walk(w)
			}
		case []any:
			for _, w := range v {
				walk(w)
			}
		}
	}
	var dashboard any
	if err := json.Unmarshal(text, &dashboard); err != nil {
		t.Fatal(err)
	}
	walk(dashboard)
	if len(queries) < 15 {
		t.Fatalf("only %d queries were found", len(queries))
	}
	known := []string{}
	for _, m := range metric.All() {
		known = append(known, m.Name, m.Name+"_bucket")
	}
	s := openTemp(t)
	world{start: time.Now().Add(-time.Minute)}.fill(t, s, 0, 12)
	for _, q := range queries {
		for _, name := range regexp.MustCompile(`paas_\w+`).FindAllString(q, -1) {
			if !slices.Contains(known, name) {
				t.Errorf("%s: there is no metric %s", q, name)
			}
		}
		asked := strings.NewReplacer("$__rate_interval", "1m", "$app", ".*").Replace(q)
		ask(t, s, "query", url.Values{"query": {asked}})
	}
}
