package apps

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control"
)

const (
	// errorShareQuery omits apps below 0.05 errors per second, so that 1 failure among 3 requests does not count.
	errorShareQuery = `(sum by (app) (rate(paas_router_requests_total{code_class="5xx"}[2m])) >= 0.05)` +
		` / sum by (app) (rate(paas_router_requests_total[2m]))`
	// errorShareTimeout limits how long a slow metrics store delays a request.
	errorShareTimeout = time.Second
	// errorShareMaxAge is how long the last result is used while queries fail.
	errorShareMaxAge = 30 * time.Second
)

// errorShares caches api.AppInfo.ErrorShare for all apps. It queries on demand, at most once per sample interval.
type errorShares struct {
	query func(context.Context, api.MetricsQuery) ([]api.Series, error)
	// turn has capacity 1, and guards the fields below. Unlike a mutex, it lets fake time pass during a query.
	turn            chan struct{}
	tried, measured time.Time
	shares          map[cluster.AppName]float64
}

func newErrorShares(query func(context.Context, api.MetricsQuery) ([]api.Series, error)) *errorShares {
	return &errorShares{query: query, turn: make(chan struct{}, 1)}
}

// get returns a map that must not be modified. It is empty without a metrics store.
func (e *errorShares) get(ctx context.Context) map[cluster.AppName]float64 {
	e.turn <- struct{}{}
	defer func() { <-e.turn }()
	if time.Since(e.tried) < metric.SampleInterval {
		return e.shares
	}
	// Other users get the result too, so neither this caller's rights nor its cancellation may affect it.
	ctx, cancel := context.WithTimeout(control.AsPlatform(context.WithoutCancel(ctx)), errorShareTimeout)
	defer cancel()
	at := time.Now().Truncate(metric.SampleInterval)
	series, err := e.query(ctx, api.MetricsQuery{Query: errorShareQuery, Start: at, End: at, Step: metric.SampleInterval})
	e.tried = time.Now()
	if err != nil && time.Since(e.measured) < errorShareMaxAge {
		return e.shares
	}
	e.measured, e.shares = e.tried, map[cluster.AppName]float64{}
	for _, s := range series {
		for _, p := range s.Points {
			e.shares[cluster.AppName(s.Labels["app"])] = p.Value
		}
	}
	return e.shares
}
