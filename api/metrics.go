package api

import (
	"context"
	"net/http"
	"time"

	"github.com/labstack/echo/v4"

	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
)

// MetricsService queries the stored metrics.
type MetricsService interface {
	// Metrics evaluates a range query over the series that the caller may see.
	Metrics(ctx context.Context, q MetricsQuery) ([]Series, error)
}

// MetricsQuery is a PromQL query, evaluated every Step from Start to End.
type MetricsQuery struct {
	Query      string
	App        cluster.AppName // restricts the query to this app; "" means all
	Start, End time.Time
	Step       time.Duration // whole seconds
}

// Series is one line of a chart.
type Series struct {
	Labels map[string]string `json:"labels"`
	// Points are sorted by time. Steps without data have no point.
	Points []Point `json:"points"`
}

// Point is one value.
type Point struct {
	At    time.Time `json:"at"`
	Value float64   `json:"value"`
}

type metricsInput struct {
	Query string          `query:"query" required:"true" minLength:"1" maxLength:"10000" doc:"PromQL expression"`
	App   cluster.AppName `query:"app" doc:"Filter by app"`
	Start time.Time       `query:"start" required:"true" doc:"Time of the first value"`
	End   time.Time       `query:"end" required:"true" doc:"Time of the last value"`
	Step  int             `query:"step" required:"true" minimum:"1" maximum:"31536000" doc:"Seconds between values"`
}

var getMetricsRoute = rest.Declare[metricsInput, []Series]("GET /v1/metrics", "get-metrics",
	"Query metrics over a time range", rest.Filtered(cluster.RoleViewer))

func addMetricsRoutes(t *rest.Table, s MetricsService) {
	rest.Handle(t, getMetricsRoute, func(ctx context.Context, in *metricsInput) ([]Series, error) {
		return s.Metrics(ctx, MetricsQuery{Query: in.Query, App: in.App, Start: in.Start, End: in.End,
			Step: time.Duration(in.Step) * time.Second})
	})
}

func (c *Client) Metrics(ctx context.Context, q MetricsQuery) ([]Series, error) {
	return getMetricsRoute.Call(ctx, c.rest, metricsInput{
		Query: q.Query, App: q.App, Start: q.Start, End: q.End, Step: int(q.Step / time.Second),
	})
}

// prometheusRoot is the address that Grafana gets as a data source.
const prometheusRoot = "/prometheus"

// addPrometheusRoutes serves the part of Prometheus' HTTP API that Grafana uses. It is not
// part of this API's description.
func addPrometheusRoutes(t *rest.Table, prometheus http.Handler) {
	serve := func(c echo.Context) error {
		prometheus.ServeHTTP(c.Response(), c.Request())
		return nil
	}
	for _, r := range []struct{ path, name, summary string }{
		{"query", "prometheus-query", "Evaluate a PromQL instant query"},
		{"query_range", "prometheus-query-range", "Evaluate a PromQL range query"},
		{"series", "prometheus-series", "Find series"},
		{"labels", "prometheus-labels", "List labels"},
		{"query_exemplars", "prometheus-exemplars", "List exemplars; always empty"},
	} {
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			name := r.name
			if method == http.MethodPost {
				name += "-form"
			}
			rest.Foreign(t, rest.Spec{
				Method: method, Path: prometheusRoot + "/api/v1/" + r.path, Name: name,
				Summary: r.summary, Accepts: []string{"application/x-www-form-urlencoded"},
				Rule: rest.Filtered(cluster.RoleViewer),
			}, serve)
		}
	}
	for _, r := range []struct{ path, name, summary string }{
		{"label/{name}/values", "prometheus-label-values", "List a label's values"},
		{"metadata", "prometheus-metadata", "List metric metadata"},
		{"rules", "prometheus-rules", "List Prometheus rules; always empty"},
		{"status/buildinfo", "prometheus-buildinfo", "Show the compatible Prometheus version"},
	} {
		rest.Foreign(t, rest.Spec{
			Method: http.MethodGet, Path: prometheusRoot + "/api/v1/" + r.path, Name: r.name,
			Summary: r.summary, Rule: rest.Filtered(cluster.RoleViewer),
		}, serve)
	}
}

// UsageService reports the current load of hosts and apps.
type UsageService interface {
	// Usage returns the apps that the caller may see, or only app if it is not "". Hosts are included if the caller may
	// see the whole cluster.
	Usage(ctx context.Context, app cluster.AppName) (*Usage, error)
}

// Usage holds averages over the last few seconds. Items without metrics are omitted.
type Usage struct {
	Hosts    []HostUsage       `json:"hosts,omitempty"`    // the busiest first
	Apps     []AppUsage        `json:"apps,omitempty"`     // likewise
	Replicas []ReplicaUsageNow `json:"replicas,omitempty"` // likewise
}

// HostUsage describes the load of a machine, other programs included.
type HostUsage struct {
	Name          string  `json:"name"`
	Zone          string  `json:"zone"`
	CPUPercent    float64 `json:"cpu_percent"`
	MemoryPercent float64 `json:"memory_percent"`
	Replicas      int     `json:"replicas"`
}

// AppUsage sums up the resource use and the requests of an app's replicas.
type AppUsage struct {
	App         cluster.AppName `json:"app"`
	Replicas    int             `json:"replicas"`
	CPUMilli    int64           `json:"cpu_milli"`
	MemoryBytes int64           `json:"memory_bytes"`
	Requests    float64         `json:"rps"`
	InFlight    float64         `json:"in_flight"`
	P95         time.Duration   `json:"p95_ns"` // time to the start of a response; 0 without requests
}

// ReplicaUsageNow is the resource use of one replica.
type ReplicaUsageNow struct {
	App         cluster.AppName `json:"app"`
	Instance    string          `json:"instance"`
	Node        string          `json:"node_name"`
	CPUMilli    int64           `json:"cpu_milli"`
	MemoryBytes int64           `json:"memory_bytes"`
	LimitBytes  int64           `json:"limit_bytes,omitempty"`
}

type usageInput struct {
	App    cluster.AppName `query:"app" doc:"Filter by app"`
	Limit  int             `query:"limit" minimum:"1" maximum:"1000" doc:"Only this many of the busiest nodes, apps and replicas"`
	Search string          `query:"search" maxLength:"200" doc:"Words that the name of each node or app must contain, in any case"`
}

// apply returns the part of u that the limit and the search select. Usage has no cursor, because its order changes
// from second to second.
func (in *usageInput) apply(u *Usage) *Usage {
	if u == nil || in.Limit == 0 && in.Search == "" {
		return u
	}
	matches := paging.Query{Search: in.Search}.Matcher()
	return &Usage{
		Hosts:    firstMatches(u.Hosts, in.Limit, func(h *HostUsage) bool { return matches(h.Name) }),
		Apps:     firstMatches(u.Apps, in.Limit, func(a *AppUsage) bool { return matches(string(a.App)) }),
		Replicas: firstMatches(u.Replicas, in.Limit, func(r *ReplicaUsageNow) bool { return matches(string(r.App), r.Node) }),
	}
}

// firstMatches returns up to limit elements that match, or all of them if limit is 0.
func firstMatches[T any](all []T, limit int, match func(*T) bool) (found []T) {
	for i := 0; i < len(all) && (limit == 0 || len(found) < limit); i++ {
		if match(&all[i]) {
			found = append(found, all[i])
		}
	}
	return found
}

var getUsageRoute = rest.Declare[usageInput, *Usage]("GET /v1/usage", "get-usage",
	"Show current resource usage of nodes, apps and replicas", rest.Filtered(cluster.RoleViewer))

func addUsageRoutes(t *rest.Table, s UsageService) {
	rest.Handle(t, getUsageRoute, func(ctx context.Context, in *usageInput) (*Usage, error) {
		if err := paging.ValidateText("search", in.Search); err != nil {
			return nil, err
		}
		u, err := s.Usage(ctx, in.App)
		return in.apply(u), err
	})
}

func (c *Client) Usage(ctx context.Context, app cluster.AppName) (*Usage, error) {
	return getUsageRoute.Call(ctx, c.rest, usageInput{App: app})
}
