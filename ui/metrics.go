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

// metricsPage has one chart for each question.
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
	{"Response time, p95", " ms", "hot", `histogram_quantile(0.95, sum by (le) (rate(paas_router_request_duration_seconds_bucket[WINDOW]))) * 1000`},
	{"Errors", " %", "red", `sum(rate(paas_router_requests_total{code_class="5xx"}[WINDOW])) / (sum(rate(paas_router_requests_total[WINDOW])) > 0) * 100 or 0 * sum(rate(paas_router_requests_total[WINDOW]))`},
	{"CPU of all replicas", " %", "hot", `sum(rate(paas_instance_cpu_seconds_total[WINDOW])) * 100`},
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
	t := timesOf(v.now, spanOf(since))
	p := &metricsPage{App: a, Since: since, Spans: spans, Charts: make([]chart, len(appMetrics))}
	releases, err := v.api.Releases(ctx, a.Name, releasesShown)
	if err != nil {
		return nil, err
	}
	marks := marksOf(releases, t)
	g, ctx := errgroup.WithContext(ctx)
	for i, m := range appMetrics {
		g.Go(func() error {
			all, err := v.metrics(ctx, api.MetricsQuery{Query: t.window(m.query), App: a.Name, Start: t.start, End: t.end(), Step: t.step})
			p.Charts[i] = chartOf(m.title, m.unit, m.class, all, t)
			p.Charts[i].Marks = marks
			return unmeasured(err)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	page := v.appView(a, "metrics", "Metrics", "/metrics")
	page.Command, page.Request, page.Body = fmt.Sprintf("paas metrics -a %s --since %s", a.Name, since), "/v1/metrics", p
	return page, nil
}

// mark is a release on the time axis. Its text stands on its line, and is left out where a newer
// one's leaves no room.
type mark struct{ X, Text, Class string }

// markWidth is the room that a mark's text needs, in per cent of a narrow chart.
const markWidth = 15.0

// marksOf places the releases, which come newest first.
func marksOf(all []cluster.Release, t times) []mark {
	var out []mark
	free := 100.0 + markWidth/2 // texts may stand left of it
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

// times places the values of a chart on its axis.
type times struct {
	start time.Time
	step  time.Duration
	n     int
}

// timesOf covers the last d with about sixty values.
func timesOf(now time.Time, d time.Duration) times {
	step := max(15*time.Second, (d / 60).Truncate(time.Second))
	n := int(d/step) + 1
	return times{now.Add(-d).Truncate(step), step, n}
}

func (t times) end() time.Time { return t.start.Add(time.Duration(t.n-1) * t.step) }

// window fills the time over which rates are taken into a query.
func (t times) window(query string) string {
	return strings.ReplaceAll(query, "WINDOW", fmt.Sprintf("%ds", int(max(2*time.Minute, 2*t.step).Seconds())))
}

const (
	// measuredFor limits how long pages share the answer to a question about measurements. New
	// values come every 15 seconds.
	measuredFor = 3 * time.Second
	// measuringFor bounds a question whose browser may have left.
	measuringFor = 20 * time.Second
)

// measurements are answers of the last moments. Each change of the cluster makes all tabs of a
// browser ask for their page again, and most of a page's time goes into its charts.
type measurements struct {
	mu  sync.Mutex
	all map[measurement]*measured // guarded by mu
}

// measurement is a question of one session: others may see less, or more.
type measurement struct {
	session  cluster.Redacted
	question any
}

type measured struct {
	until  time.Time     // zero while the answer is on its way; guarded by the mutex of measurements
	ready  chan struct{} // closed when the other fields are there
	answer any
	err    error
}

// metrics returns the answer to q. Callers do not change it: other pages show it, too.
func (v *visit) metrics(ctx context.Context, q api.MetricsQuery) ([]api.Series, error) {
	return shared(ctx, v, q, func(ctx context.Context) ([]api.Series, error) { return v.api.Metrics(ctx, q) })
}

// ruleCheck names a rule and what it would be.
type ruleCheck struct {
	name cluster.AlertName
	rule api.SetAlertRule
}

// findings returns what a rule finds now. Callers do not change it: other pages show it, too.
func (v *visit) findings(ctx context.Context, name cluster.AlertName, r api.SetAlertRule) (*api.AlertCheck, error) {
	return shared(ctx, v, ruleCheck{name, r}, func(ctx context.Context) (*api.AlertCheck, error) { return v.api.CheckAlertRule(ctx, name, r) })
}

// shared returns the answer that a page of the same session got to the same question lately, or
// asks.
func shared[T any](ctx context.Context, v *visit, question any, ask func(context.Context) (T, error)) (T, error) {
	m, first := v.measurements.find(measurement{v.session, question}, v.now)
	if first {
		func() {
			began := time.Now()
			defer func() { v.measurements.keep(m, v.now.Add(time.Since(began))) }()
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), measuringFor) // other pages may wait when this one's browser has left
			defer cancel()
			m.answer, m.err = ask(ctx)
		}()
	}
	select {
	case <-m.ready:
		answer, _ := m.answer.(T) // nil if ask panicked, which ended its own page
		return answer, m.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}

// find returns an answer that is new enough, or on its way. The first one who asks has to bring it.
func (s *measurements) find(key measurement, now time.Time) (m *measured, first bool) {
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
	m = &measured{ready: make(chan struct{})}
	s.all[key] = m
	return m, true
}

// keep offers the answer to others, for a time that begins when it is there.
func (s *measurements) keep(m *measured, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m.until = now.Add(measuredFor)
	close(m.ready)
}
