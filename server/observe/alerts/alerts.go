package alerts

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/wait"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/control/appcache"
	"paas/server/observe/notify"
	"paas/store/command"
)

// alertsEvery is the interval at which the leader evaluates rules. Within one interval, the previous leader has
// recorded the notifications that it sent; see notifier.
const alertsEvery = scheduler.AlertStep

// failuresEvery is the interval at which the leader evaluates stateRules. It divides alertsEvery.
const failuresEvery = 3 * time.Second

// queriesTimeout limits all queries of one evaluation, so that a metrics store that hangs stops no alert.
const queriesTimeout = time.Minute

// Querier evaluates metric queries.
type Querier interface {
	Metrics(ctx context.Context, q api.MetricsQuery) ([]api.Series, error)
	// UnknownMetrics returns the metrics in query that have never been recorded.
	UnknownMetrics(ctx context.Context, query string) ([]metric.UnknownMetric, error)
	// LatestSamples returns the newest sample of each series from memory, without the metrics store.
	LatestSamples() []metric.SampleSet
}

// Alerter evaluates alert rules on the leader. It implements api.AlertService.
type Alerter struct {
	*control.Plane
	metrics  Querier
	notifier *notifier

	histories map[cluster.AlertName]*ruleHistory // used only by Evaluate, as is latest
	latest    map[cluster.AlertRule]*ruleHistory // see evaluateLatest
	failures  *appcache.Cache[[]failure]         // used only by record

	mu           sync.Mutex
	problems     map[cluster.AlertName]string // errors of failed queries; guarded by mu
	missingSince time.Time                    // when metrics stopped arriving; zero while they arrive
}

// Run evaluates the rules and sends notifications until ctx is done. It runs on the leader.
func (a *Alerter) Run(ctx context.Context) error {
	a.missingSince = time.Time{}
	clear(a.histories)
	clear(a.latest)
	const steps = int(alertsEvery / failuresEvery)
	for step := 1; wait.Sleep(ctx, failuresEvery) == nil; step++ {
		if step < steps || !a.Store.State().Supports(cluster.LevelAlerts) {
			continue // the previous leader may still be sending, or another server has yet to be upgraded
		}
		now, due := time.Now().UTC().Truncate(time.Second), true
		var err error
		if step%steps == 0 {
			err = a.Evaluate(ctx, now)
		} else {
			due, err = a.record(ctx, nil, now)
		}
		if err != nil && ctx.Err() == nil {
			a.Log.Warn("failed to record alerts", "err", err)
		} else if due {
			a.Notify(ctx, now)
		}
	}
	return nil
}

// Evaluate records the alerts that begin or resolve at now. It is not safe for concurrent use.
func (a *Alerter) Evaluate(ctx context.Context, now time.Time) error {
	found := a.evaluateRules(ctx, a.Store.State().AlertRules(), now)
	a.notifier.noteFading(firing(a.Store.State()), found)
	_, err := a.record(ctx, found, now)
	return err
}

// record commits the alerts that begin or resolve. It adds the findings of stateRules to found.
func (a *Alerter) record(ctx context.Context, found []scheduler.Finding, now time.Time) (changed bool, err error) {
	st := a.Store.State()
	rules := st.AlertRules()
	// An operator may have restored a rule's built-in query while the queries ran.
	found = slices.DeleteFunc(found, func(f scheduler.Finding) bool { return readsState(st, f.Rule.Name) })
	begun, ended := scheduler.Alerts(firing(st), rules, append(found, a.stateFindings(st, rules, now)...), now)
	if len(begun)+len(ended) == 0 || ctx.Err() != nil {
		return false, nil
	}
	_, err = a.Store.Propose(ctx, command.ChangeAlerts{By: command.By{Actor: "alerts", At: now}, Begun: begun, Ended: ended})
	return true, err
}

func firing(st *cluster.State) []*cluster.Alert {
	return slices.DeleteFunc(slices.Collect(st.Alerts()), func(a *cluster.Alert) bool { return !a.Firing() })
}

// evaluateRules runs the queries of the enabled rules, except for stateRules.
func (a *Alerter) evaluateRules(ctx context.Context, rules []cluster.AlertRule, now time.Time) []scheduler.Finding {
	a.evaluateLatest(rules, now)
	limited, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	var all []scheduler.Finding
	problems := map[cluster.AlertName]string{}
	measured := map[time.Duration][]bool{} // by lookback: the steps at which any metric was recorded
	for _, r := range rules {
		if r.Off || readsState(a.Store.State(), r.Name) {
			continue
		}
		back, step := scheduler.AlertSpan(&r)
		if _, asked := measured[back]; !asked {
			series, err := a.conditions(limited, metric.Servers, now, back, step)
			if err != nil || len(series) == 0 {
				series = []scheduler.Condition{{Held: make([]bool, back/step+1)}}
			}
			measured[back] = series[0].Held
		}
		if r.Name == cluster.AlertNoMetrics { // it needs only the query above
			continue
		}
		f, evaluated := scheduler.Finding{Rule: r, Step: step, Measured: measured[back]}, true
		f.Rule.Query = queryOf(a.Store.State(), &r)
		var err error
		if isWindowed(a.Store.State(), &r) {
			evaluated, err = a.windowedFinding(limited, &f, now)
		} else {
			f.Series, err = a.conditions(limited, f.Rule.Query, now, back, step)
		}
		// If the metrics store has failed or has no current sample, use the samples in memory.
		if (err != nil || !f.Measured[0]) && a.latestFinding(&f, now) {
			err = nil
		}
		if err != nil {
			problems[r.Name] = err.Error()
		} else if evaluated {
			f.Series = withoutChildApps(a.Store.State(), r.Name, f.Series)
			a.dropSuperseded(limited, a.Store.State(), &f, now)
			all = append(all, f)
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for name, why := range problems { // map order does not matter
		if a.problems[name] == "" && ctx.Err() == nil {
			a.Log.Warn("alert query failed", "alert", string(name), "err", why)
		}
	}
	a.problems = problems
	arriving := slices.ContainsFunc(slices.Collect(maps.Values(measured)), func(held []bool) bool { return held[0] })
	return append(all, a.missingMetricsFinding(rules, arriving, now)...)
}

// missingMetricsFinding returns the finding of the rule that fires when no metrics arrive. No query can detect that, so
// the condition holds from the time this server first noticed it.
func (a *Alerter) missingMetricsFinding(rules []cluster.AlertRule, measured bool, now time.Time) []scheduler.Finding {
	i := slices.IndexFunc(rules, func(r cluster.AlertRule) bool { return r.Name == cluster.AlertNoMetrics })
	if measured {
		a.missingSince = time.Time{}
	} else if a.missingSince.IsZero() {
		a.missingSince = now
	}
	back, step := scheduler.AlertSpan(&rules[i])
	f := scheduler.Finding{Rule: rules[i], Step: step}
	var held []bool
	for age := time.Duration(0); age <= back; age += step {
		f.Measured = append(f.Measured, true)
		held = append(held, !measured && !now.Add(-age).Before(a.missingSince))
	}
	f.Series = []scheduler.Condition{{Labels: map[string]string{}, Held: held}}
	return []scheduler.Finding{f}
}

// conditions runs a range query and returns, for each series, the steps at which it had a value.
func (a *Alerter) conditions(ctx context.Context, query string, now time.Time, back, step time.Duration) ([]scheduler.Condition, error) {
	series, err := a.metrics.Metrics(control.AsPlatform(ctx), api.MetricsQuery{Query: query, Start: now.Add(-back),
		End: now, Step: step})
	if err != nil {
		return nil, err
	}
	var all []scheduler.Condition
	for _, s := range series {
		c := scheduler.Condition{Labels: maps.Clone(s.Labels), Held: make([]bool, back/step+1)}
		delete(c.Labels, "__name__")
		if c.Labels == nil {
			c.Labels = map[string]string{}
		}
		for _, p := range s.Points {
			if i := int((now.Sub(p.At) + step/2) / step); i >= 0 && i < len(c.Held) {
				c.Held[i], c.Value = true, p.Value
			}
		}
		all = append(all, c)
	}
	return a.withCurrentNames(all), nil
}

// withCurrentNames sorts conditions, and merges those that an app had before and after a rename.
func (a *Alerter) withCurrentNames(all []scheduler.Condition) []scheduler.Condition {
	for _, c := range all {
		if app := c.Labels["app"]; app != "" {
			c.Labels["app"] = string(a.CurrentName(cluster.AppName(app)))
		}
	}
	slices.SortFunc(all, func(a, b scheduler.Condition) int {
		return cluster.CompareNames(cluster.LabelText(a.Labels), cluster.LabelText(b.Labels))
	})
	return mergedConditions(all)
}

// mergedConditions joins neighbors with equal labels.
func mergedConditions(sorted []scheduler.Condition) (all []scheduler.Condition) {
	for _, c := range sorted {
		if len(all) == 0 || !maps.Equal(all[len(all)-1].Labels, c.Labels) {
			all = append(all, c)
			continue
		}
		last := &all[len(all)-1]
		if c.Held[0] {
			last.Value = c.Value
		}
		for i, held := range c.Held {
			last.Held[i] = last.Held[i] || held
		}
	}
	return all
}

// Firing returns the firing alerts, most severe first.
func Firing(st *cluster.State) []cluster.Alert {
	all := []cluster.Alert{}
	for a := range st.Alerts() {
		if a.Firing() {
			all = append(all, *a)
		}
	}
	slices.SortFunc(all, func(a, b cluster.Alert) int { return cluster.CompareAlerts(&a, &b) })
	return all
}

// New returns an Alerter that evaluates rules with m. It starts nothing.
func New(p *control.Plane, m Querier, peers *control.Peering) *Alerter {
	n := &notifier{
		Plane: p, peers: peers, sender: notify.NewSender(p.Guard(true)),
		queue: make(chan scheduler.Notification), retries: map[cluster.TargetName]*retryState{},
		repeats: map[cluster.TargetName]repeatState{}, services: &api.Services{},
	}
	return &Alerter{Plane: p, metrics: m, notifier: n, failures: appcache.New(failuresOf),
		problems: map[cluster.AlertName]string{}, histories: map[cluster.AlertName]*ruleHistory{}}
}

// WithNetwork makes a reach its channels through dial, unless that is nil, and returns a. Call it before Part.
func (a *Alerter) WithNetwork(dial mesh.DialFunc) *Alerter {
	guard := a.Guard(true)
	guard.Dial = dial
	a.notifier.sender = notify.NewSender(guard)
	return a
}

// Part returns the loops, the route and the API services of alerts.
func (a *Alerter) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{{Name: "alerts", Run: a.Run}},
		Always:  []control.Loop{{Name: "alert messages", Run: a.notifier.Run}},
		Routes:  []control.PeerRoute{control.ServerRoute("POST /alerts/told", a.notifier.serveDelivery)},
		API:     func(s *api.Services) { s.Alerts, s.AlertTargets, a.notifier.services = a, alertTargets{a.notifier}, s },
		Metrics: deploySource(),
	}
}

// Notify sends the notifications that are due.
func (a *Alerter) Notify(ctx context.Context, now time.Time) {
	a.notifier.enqueue(ctx, a.notifier.due(a.Store.State(), now), now)
}
