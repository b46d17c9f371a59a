package apps

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/ui/chart"
	"paas/ui/deploys"
	"paas/ui/logs"
	"paas/ui/web"
)

// metricsPage has one chart for each query.
type metricsPage struct {
	App    *api.AppInfo
	Since  string
	Spans  any
	Charts []chart.Chart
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

func showMetrics(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	since := v.Request.URL.Query().Get("since")
	if since == "" {
		since = "1h"
	}
	t := chart.AxisOf(v.Now, logs.SpanOf(since))
	p := &metricsPage{App: a, Since: since, Spans: logs.Spans, Charts: make([]chart.Chart, len(appMetrics))}
	releases, err := v.API.Releases(ctx, a.Name, deploys.ReleasesShown)
	if err != nil {
		return nil, err
	}
	marks := chart.MarksOf(releases, t)
	g, ctx := errgroup.WithContext(ctx)
	for i, m := range appMetrics {
		g.Go(func() error {
			all, err := v.Metrics(ctx,
				api.MetricsQuery{Query: t.Window(m.query), App: a.Name, Start: t.Start, End: t.End(), Step: t.Step})
			p.Charts[i] = chart.Of(m.title, m.unit, m.class, all, t)
			p.Charts[i].Marks = marks
			return web.IgnoreMetricsError(err)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	page := v.AppView(a, "metrics", "Metrics", "/metrics")
	page.Command, page.Request, page.Body = fmt.Sprintf("paas metrics -a %s --since %s", a.Name, since), "/v1/metrics", p
	return page, nil
}
