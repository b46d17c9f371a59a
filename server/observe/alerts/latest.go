package alerts

import (
	"slices"
	"time"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/observe/alerts/instant"
)

// evaluateLatest evaluates the built-in rules that need no history on the samples in the leader's memory. The results
// stand in for the metrics store, which fails just when alerts matter, for example on a full disk. While the store
// works it is preferred, because its history survives a change of the leader.
func (a *Alerter) evaluateLatest(rules []cluster.AlertRule, now time.Time) {
	before, sets := a.latest, a.metrics.LatestSamples()
	a.latest = map[cluster.AlertRule]*ruleHistory{}
	if len(sets) == 0 {
		return
	}
	builtIn, queries := cluster.DefaultAlertRules(), map[cluster.AlertRule]*instant.Query{}
	var metrics []string
	for _, r := range rules {
		if r.Off || !slices.ContainsFunc(builtIn, func(b cluster.AlertRule) bool { return b.Name == r.Name }) {
			continue
		}
		if q := instant.Parse(r.Query); q != nil {
			queries[r], metrics = q, append(metrics, q.Metrics...)
		}
	}
	samples := instant.Select(sets, metrics, now)
	for r, q := range queries {
		h := before[r]
		if h == nil || now.Before(h.tried) {
			h = &ruleHistory{}
		}
		e := evaluation{at: now}
		for _, s := range q.Evaluate(samples) {
			e.held = append(e.held, scheduler.Condition{Labels: s.Labels, Value: s.Value})
		}
		back, _ := scheduler.AlertSpan(&r)
		h.tried, h.evaluations = now, append(h.evaluations, e)
		h.forget(now.Add(-back))
		a.latest[r] = h
	}
}

// latestFinding completes f from the results of evaluateLatest. It returns false if the rule needs the metrics store.
func (a *Alerter) latestFinding(f *scheduler.Finding, now time.Time) bool {
	h := a.latest[f.Rule]
	if h != nil {
		f.Measured = slices.Repeat([]bool{true}, len(f.Measured))
		a.replay(h, f, now)
	}
	return h != nil
}
