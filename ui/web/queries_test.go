package web

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

// Pages of one session share a query's result for a while, and never get the result of another session.
func TestPagesShareQueryResults(t *testing.T) {
	var asked atomic.Int64
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`[{"labels":{"app":"shop"},"points":[]}]`)) // a failed write fails the test later
	}))
	defer srv.Close()
	client, err := api.NewClient(api.ClientConfig{URL: srv.URL})
	if err != nil {
		t.Fatal(err)
	}
	now, shared := time.Now(), &queryCache{all: map[queryKey]*queryResult{}}
	for i, c := range []struct {
		session cluster.Redacted
		after   time.Duration
		query   string
		asked   int64
	}{{"a", 0, "up", 1}, {"a", time.Second, "up", 1}, {"b", time.Second, "up", 2}, {"a", time.Second, "down", 3}, {"a",
		queryTTL + time.Minute, "up", 4}} {
		v := &Visit{API: client, session: c.session, Now: now.Add(c.after), queries: shared}
		gone, leave := context.WithCancel(t.Context())
		leave() // a browser that leaves does not cancel the query for others
		_, _ = v.Metrics(gone, api.MetricsQuery{Query: c.query, Start: now, End: now, Step: time.Second})
		series, err := v.Metrics(t.Context(), api.MetricsQuery{Query: c.query, Start: now, End: now, Step: time.Second})
		if err != nil || len(series) != 1 || asked.Load() != c.asked {
			t.Errorf("question %d: %v, %v; the cluster was asked %d times, want %d", i+1, series, err, asked.Load(), c.asked)
		}
	}
}
