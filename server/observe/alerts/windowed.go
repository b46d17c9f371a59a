package alerts

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/scheduler"
)

const (
	// After a windowed rule's query has taken slowQuery, the rule pauses for slowPause.
	slowQuery = 250 * time.Millisecond
	slowPause = time.Minute
	// maxEvaluationGap is the longest time for which the result of an evaluation is assumed to have held.
	maxEvaluationGap = 2 * slowPause
)

// isWindowed reports whether r is a built-in rule over a window of minutes. Its query reads millions of samples in a
// large cluster, and samples that arrive late hardly change its result. So only the newest step is queried, and the
// results of earlier steps are remembered.
func isWindowed(st *cluster.State, r *cluster.AlertRule) bool {
	return isBuiltIn(st, r.Name) && strings.Contains(r.Query, "m])")
}

// ruleHistory holds the recent evaluations of a rule.
type ruleHistory struct {
	evaluations []evaluation // oldest first
	tried       time.Time    // of the last query, even if it failed
	pausedUntil time.Time
	err         error // of the last query
}

// evaluation holds the conditions that held at one time.
type evaluation struct {
	at   time.Time
	held []scheduler.Condition
}

// windowedFinding completes f for a windowed rule. It returns false while the rule pauses.
func (a *Alerter) windowedFinding(ctx context.Context, f *scheduler.Finding, now time.Time) (bool, error) {
	back, step := scheduler.AlertSpan(&f.Rule)
	h, queried := a.histories[f.Rule.Name], time.Duration(0)
	if h == nil || now.Before(h.tried) || now.Sub(h.tried) > maxEvaluationGap {
		h, queried = &ruleHistory{}, back
		a.histories[f.Rule.Name] = h
	}
	if now.Before(h.pausedUntil) {
		return false, h.err
	}
	began := time.Now()
	var series []scheduler.Condition
	series, h.err = a.conditions(ctx, f.Rule.Query, now, queried, step)
	h.tried = now
	if time.Since(began) >= slowQuery {
		h.pausedUntil = now.Add(slowPause)
	}
	if h.err != nil {
		return false, h.err
	}
	for i := int(queried / step); i >= 0; i-- {
		held := slices.DeleteFunc(slices.Clone(series), func(c scheduler.Condition) bool { return !c.Held[i] })
		h.evaluations = append(h.evaluations, evaluation{now.Add(-time.Duration(i) * step), held})
	}
	h.forget(now.Add(-back))
	a.replay(h, f, now)
	return true, nil
}

// replay sets the series of f from h. Each step has the result of the last evaluation up to its time. A step without
// one counts as not measured.
func (a *Alerter) replay(h *ruleHistory, f *scheduler.Finding, now time.Time) {
	f.Measured = slices.Clone(f.Measured)
	var all []scheduler.Condition
	for i := range f.Measured {
		e := h.at(now.Add(f.Step/2 - time.Duration(i)*f.Step))
		if e == nil {
			f.Measured[i] = false
			continue
		}
		for _, c := range e.held {
			c.Labels, c.Held = maps.Clone(c.Labels), make([]bool, len(f.Measured))
			c.Held[i] = true
			all = append(all, c)
		}
	}
	f.Series = a.withCurrentNames(all)
}

// at returns the evaluation whose result applies at t, or nil.
func (h *ruleHistory) at(t time.Time) *evaluation {
	for i, e := range slices.Backward(h.evaluations) {
		if !e.at.After(t) && t.Sub(e.at) <= maxEvaluationGap {
			return &h.evaluations[i]
		}
	}
	return nil
}

// forget drops the evaluations that apply to no time since oldest.
func (h *ruleHistory) forget(oldest time.Time) {
	h.evaluations = slices.DeleteFunc(h.evaluations, func(e evaluation) bool { return oldest.Sub(e.at) > maxEvaluationGap })
}
