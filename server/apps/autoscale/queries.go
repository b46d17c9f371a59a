package autoscale

import (
	"context"
	"math"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/internal/wait"
)

const (
	// queryEvery is the interval at which the queries of policies are evaluated.
	queryEvery = 15 * time.Second
	// maxResultAge is how long a query result stays valid. It tolerates two failed evaluations.
	maxResultAge = 3 * queryEvery
	// maxConcurrentQueries limits the autoscaler's load on the metric stores.
	maxConcurrentQueries = 4
)

// queryCache holds the latest result of each policy's query.
type queryCache struct {
	mu  sync.Mutex
	all map[scaledType]queryResult // guarded by mu
}

type queryResult struct {
	query string
	value float64
	at    time.Time
}

// get returns the latest result of a query, or NaN if it is missing or too old.
func (c *queryCache) get(key scaledType, query string, now time.Time) float64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if x := c.all[key]; query != "" && x.query == query && now.Sub(x.at) < maxResultAge {
		return x.value
	}
	return math.NaN()
}

// runQueries periodically evaluates the queries of all policies. It runs on the leader.
func (a *Autoscaler) runQueries(ctx context.Context) error {
	for {
		kept := map[scaledType]queryResult{}
		var mu sync.Mutex
		var g errgroup.Group
		g.SetLimit(maxConcurrentQueries)
		for app := range a.Store.State().Apps() {
			for t, policy := range app.Autoscale {
				if policy.Query == "" {
					continue
				}
				g.Go(func() error {
					key := scaledType{app.Name, t}
					x := queryResult{policy.Query, 0, time.Now()}
					var err error
					if x.value, err = a.metrics.Number(ctx, app.Name, policy.Query); err != nil {
						a.Log.Debug("autoscaling query failed", "app", app.Name, "type", t, "err", err)
						a.results.mu.Lock()
						x = a.results.all[key]
						a.results.mu.Unlock()
					}
					mu.Lock()
					defer mu.Unlock()
					kept[key] = x
					return nil
				})
			}
		}
		_ = g.Wait() // the goroutines always return nil
		a.results.mu.Lock()
		a.results.all = kept
		a.results.mu.Unlock()
		if wait.Sleep(ctx, queryEvery) != nil {
			return nil
		}
	}
}

// checkQuery rejects a query that can never return a single number. It accepts a query that has no result yet.
func (a *Autoscaler) checkQuery(ctx context.Context, app cluster.AppName, query string) error {
	if query == "" {
		return nil
	}
	if _, err := a.metrics.Number(ctx, app, query); cluster.KindOf(err) == cluster.KindInvalid {
		return err
	}
	return nil
}
