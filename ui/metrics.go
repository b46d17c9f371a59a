package ui

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
)

// metricsPage has one chart for each query.
type metricsPage struct {
	App    *api.AppInfo
	Since  string
	Spans  any
	Charts []chart
}

// appMetrics are the charts of an app. WINDOW is the time over which a rate is taken. Without requests
// there are no errors.
var appMetrics = []struct{ title, unit, class, query string }{
	{"Requests", "/s", "area", `sum(rate(paas_router_requests_total[WINDOW]))`},
	{"Response time, p95", " ms", "hot",
		`histogram_quantile(0.95, sum by (le) (rate(paas_router_request_duration_seconds_bucket[WINDOW]))) * 1000`},
	{"Errors", "%", "red", `sum(rate(paas_router_requests_total{code_class="5xx"}[WINDOW])) / (sum(rate(paas_router_requests_total[WINDOW])) > 0) * 100 or 0 * sum(rate(paas_router_requests_total[WINDOW]))`},
	{"CPU of all replicas", "%", "hot", `sum(rate(paas_instance_cpu_seconds_total[WINDOW])) * 100`},
	{"Memory of all replicas", " MB", "hot", `sum(paas_instance_memory_bytes) / 1048576`},
	{"Replicas", "", "area", `sum(paas_app_instances{state="healthy"})`},
}

func showMetrics(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	since := v.request.URL.Query().Get("since")
	if since == "" {
		since = "1h"
	}
	t := timeAxisOf(v.now, spanOf(since))
	p := &metricsPage{App: a, Since: since, Spans: spans, Charts: make([]chart, len(appMetrics))}
	releases, err := v.api.Releases(ctx, a.Name, releasesShown)
	if err != nil {
		return nil, err
	}
	marks := marksOf(releases, t)
	g, ctx := errgroup.WithContext(ctx)
	for i, m := range appMetrics {
		g.Go(func() error {
			all, err := v.metrics(ctx,
				api.MetricsQuery{Query: t.window(m.query), App: a.Name, Start: t.start, End: t.end(), Step: t.step})
			p.Charts[i] = chartOf(m.title, m.unit, m.class, all, t)
			p.Charts[i].Marks = marks
			return ignoreMetricsError(err)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	page := v.appView(a, "metrics", "Metrics", "/metrics")
	page.Command, page.Request, page.Body = fmt.Sprintf("paas metrics -a %s --since %s", a.Name, since), "/v1/metrics", p
	return page, nil
}

// mark is a release on the time axis. Its label is omitted where the label of a newer release leaves no room.
type mark struct{ X, Text, Class string }

// markWidth is the width of a mark's label, as a percentage of a narrow chart.
const markWidth = 15.0

// marksOf places the releases, which come newest first.
func marksOf(all []cluster.Release, t timeAxis) []mark {
	var out []mark
	free := 100.0 + markWidth/2 // labels may be placed left of it
	for _, r := range all {
		if r.CreatedAt.Before(t.start) {
			break
		}
		x := min(100, float64(r.CreatedAt.Sub(t.start))/float64(t.end().Sub(t.start))*100)
		m := mark{X: coordinate(x) + "%"}
		text := r.Version.String()
		if r.State == cluster.ReleaseFailed {
			m.Class, text = " fail", text+" ✕"
		}
		if x+markWidth/2 <= free {
			m.Text, free = text, x-markWidth/2
		}
		out = append(out, m)
	}
	return out
}

// timeAxis places the values of a chart.
type timeAxis struct {
	start time.Time
	step  time.Duration
	n     int
}

// timeAxisOf covers the last d with about sixty values.
func timeAxisOf(now time.Time, d time.Duration) timeAxis {
	step := max(15*time.Second, (d / 60).Truncate(time.Second))
	n := int(d/step) + 1
	return timeAxis{now.Add(-d).Truncate(step), step, n}
}

func (t timeAxis) end() time.Time { return t.start.Add(time.Duration(t.n-1) * t.step) }

// window substitutes the rate window for WINDOW in a query.
func (t timeAxis) window(query string) string {
	return strings.ReplaceAll(query, "WINDOW", fmt.Sprintf("%ds", int(max(2*time.Minute, 2*t.step).Seconds())))
}

const (
	// queryTTL limits how long pages share a query's result. New samples arrive every 15 seconds.
	queryTTL = 3 * time.Second
	// queryTimeout bounds a query, which continues if its browser leaves.
	queryTimeout = 20 * time.Second
)

// queryCache holds recent query results. Each change of the cluster makes all tabs of a browser refetch their page, and
// charts take most of a page's time.
type queryCache struct {
	mu  sync.Mutex
	all map[queryKey]*queryResult // guarded by mu
}

// queryKey identifies a query of one session. Results are not shared between sessions, whose rights differ.
type queryKey struct {
	session cluster.Redacted
	query   any
}

type queryResult struct {
	until time.Time     // zero while the query is in flight; guarded by the queryCache's mutex
	ready chan struct{} // closed when the other fields are set
	value any
	err   error
}

// metrics returns the result of q. Callers must not modify it, because other pages share it.
func (v *visit) metrics(ctx context.Context, q api.MetricsQuery) ([]api.Series, error) {
	return cached(ctx, v, q, func(ctx context.Context) ([]api.Series, error) { return v.api.Metrics(ctx, q) })
}

// ruleCheck is the cache key for the evaluation of a rule.
type ruleCheck struct {
	name cluster.AlertName
	rule api.SetAlertRule
}

// findings evaluates a rule. Callers must not modify the result, because other pages share it.
func (v *visit) findings(ctx context.Context, name cluster.AlertName, r api.SetAlertRule) (*api.AlertCheck, error) {
	return cached(ctx, v, ruleCheck{name, r}, func(ctx context.Context) (*api.AlertCheck, error) {
		return v.api.CheckAlertRule(ctx, name, r)
	})
}

// cached returns the session's recent result for the same query, or runs the query.
func cached[T any](ctx context.Context, v *visit, question any, ask func(context.Context) (T, error)) (T, error) {
	m, first := v.queries.find(queryKey{v.session, question}, v.now)
	if first {
		func() {
			began := time.Now()
			defer func() { v.queries.keep(m, v.now.Add(time.Since(began))) }()
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout) // other pages may be waiting when this browser leaves
			defer cancel()
			m.value, m.err = ask(ctx)
		}()
	}
	select {
	case <-m.ready:
		answer, _ := m.value.(T) // nil if the query panicked in another request
		return answer, m.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}

// find returns the entry for key, fresh or in flight. If first is set, the entry is new and the caller must fill it.
func (s *queryCache) find(key queryKey, now time.Time) (m *queryResult, first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, m := range s.all {
		if !m.until.IsZero() && !now.Before(m.until) {
			delete(s.all, k)
		}
	}
	if m := s.all[key]; m != nil {
		return m, false
	}
	m = &queryResult{ready: make(chan struct{})}
	s.all[key] = m
	return m, true
}

// keep publishes a result, and starts its lifetime.
func (s *queryCache) keep(m *queryResult, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m.until = now.Add(queryTTL)
	close(m.ready)
}
