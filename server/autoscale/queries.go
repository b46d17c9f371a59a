package autoscale

import (
	"context"
	"math"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/wait"
)

const (
	// queryEvery is the interval at which the queries of policies are evaluated.
	queryEvery = 15 * time.Second
	// freshTime is how long an answer counts: two later ones may be missing.
	freshTime = 3 * queryEvery
	// queriesAtOnce bounds what the stores compute for the autoscaler at a time.
	queriesAtOnce = 4
)

// answers are what the queries of policies said last.
type answers struct {
	mu  sync.Mutex
	all map[scaledType]answer // guarded by mu
}

type answer struct {
	query string
	value float64
	at    time.Time
}

// of returns the newest answer to a query; NaN without one that counts.
func (a *answers) of(key scaledType, query string, now time.Time) float64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	if x := a.all[key]; query != "" && x.query == query && now.Sub(x.at) < freshTime {
		return x.value
	}
	return math.NaN()
}

// ask asks the queries of all policies while this server leads.
func (a *Autoscaler) ask(ctx context.Context) error {
	for {
		kept := map[scaledType]answer{}
		var mu sync.Mutex
		var g errgroup.Group
		g.SetLimit(queriesAtOnce)
		for app := range a.Store.State().Apps() {
			for t, policy := range app.Autoscale {
				if policy.Query == "" {
					continue
				}
				g.Go(func() error {
					key := scaledType{app.Name, t}
					x := answer{policy.Query, 0, time.Now()}
					var err error
					if x.value, err = a.metrics.Number(ctx, app.Name, policy.Query); err != nil {
						a.Log.Debug("a query that decides over replicas has no answer", "app", app.Name, "type", t, "err", err)
						a.answers.mu.Lock()
						x = a.answers.all[key]
						a.answers.mu.Unlock()
					}
					mu.Lock()
					defer mu.Unlock()
					kept[key] = x
					return nil
				})
			}
		}
		_ = g.Wait() // none returns an error
		a.answers.mu.Lock()
		a.answers.all = kept
		a.answers.mu.Unlock()
		if wait.Sleep(ctx, queryEvery) != nil {
			return nil
		}
	}
}

// tryQuery refuses a query that cannot have one number for an answer. One that has none yet
// is taken.
func (a *Autoscaler) tryQuery(ctx context.Context, app cluster.AppName, query string) error {
	if query == "" {
		return nil
	}
	if _, err := a.metrics.Number(ctx, app, query); cluster.KindOf(err) == cluster.KindInvalid {
		return err
	}
	return nil
}
