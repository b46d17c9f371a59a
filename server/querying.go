package server

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/wait"
)

const (
	// queryEvery is how often the queries of policies are asked, askTime how long one may take.
	queryEvery, askTime = 15 * time.Second, 5 * time.Second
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
func (a *autoscaler) ask(ctx context.Context) error {
	for {
		kept := map[scaledType]answer{}
		var mu sync.Mutex
		var g errgroup.Group
		g.SetLimit(queriesAtOnce)
		for app := range a.store.State().Apps() {
			for t, policy := range app.Autoscale {
				if policy.Query == "" {
					continue
				}
				g.Go(func() error {
					key := scaledType{app.Name, t}
					x := answer{policy.Query, 0, time.Now()}
					var err error
					if x.value, err = a.metrics.number(ctx, app.Name, policy.Query); err != nil {
						a.log.Debug("a query that decides over replicas has no answer", "app", app.Name, "type", t, "err", err)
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
func (a *autoscaler) tryQuery(ctx context.Context, app cluster.AppName, query string) error {
	if query == "" {
		return nil
	}
	if _, err := a.metrics.number(ctx, app, query); cluster.KindOf(err) == cluster.KindInvalid {
		return err
	}
	return nil
}

// number asks for the one number that a query over an app's own series has for an answer.
// KindInvalid: it never has one; KindNotFound: it has none now.
func (s *metricsService) number(ctx context.Context, app cluster.AppName, query string) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	only := []string{string(app)}
	resp, err := s.ask(ctx, only, s.beginnings(only), "query", url.Values{"query": {query}, "time": {seconds(time.Now())}})
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	var out struct {
		Error string `json:"error"`
		Data  struct {
			Type   string          `json:"resultType"`
			Result json.RawMessage `json:"result"`
		} `json:"data"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return 0, fmt.Errorf("read the answer of the measurements' stores: %w", err)
	}
	if out.Error != "" {
		return 0, cluster.Invalid("query", "the query has no answer").Because("%s", out.Error).WithHint("try it first: paas metrics query -a " + string(app))
	}
	return oneNumber(out.Data.Type, out.Data.Result)
}

// oneNumber reads the value of a scalar, or of a vector with one element.
func oneNumber(kind string, result []byte) (float64, error) {
	var pair [2]any
	switch kind {
	case "scalar":
		if err := json.Unmarshal(result, &pair); err != nil {
			return 0, fmt.Errorf("read a scalar: %w", err)
		}
	case "vector":
		var all []struct {
			Value [2]any `json:"value"`
		}
		if err := json.Unmarshal(result, &all); err != nil {
			return 0, fmt.Errorf("read a vector: %w", err)
		}
		if len(all) > 1 {
			return 0, cluster.Invalid("query", "the query has %d numbers for an answer, not one", len(all)).WithHint("write sum(…) or max(…) around it")
		}
		if len(all) == 0 {
			return 0, cluster.NotFound("query", "the query has no answer at the moment")
		}
		pair = all[0].Value
	default:
		return 0, cluster.Invalid("query", "the query has a %s for an answer, not a number", kind).WithHint("write sum(rate(…[1m])) around it")
	}
	text, _ := pair[1].(string)
	v, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		return 0, cluster.NotFound("query", "the query has no number for an answer at the moment")
	}
	return v, nil
}
