package scheduler

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"time"

	"paas/cluster"
)

const (
	// AlertStep is the shortest interval between two evaluated points of a condition.
	AlertStep = 15 * time.Second
	// alertResolveDelay is the time that a condition must be absent before its alert resolves, so that a flapping
	// condition is one alert.
	alertResolveDelay = time.Minute
	// maxAlertSteps limits the points, and so the cost, of one evaluation.
	maxAlertSteps = 240
	// maxAlertsOfRule limits the firing alerts of one rule, so that a query that matches everything cannot fill the
	// state.
	maxAlertsOfRule = 100
)

// Finding is the result of a rule's query. Its points are at now, one Step ago, two Steps ago, and so on.
type Finding struct {
	Rule cluster.AlertRule
	Step time.Duration
	// Measured is true for the points at which metrics were collected. Points without metrics neither start nor resolve
	// an alert.
	Measured []bool
	Series   []Condition
}

// Condition is one series of a query's result. It fires once it has lasted long enough.
type Condition struct {
	Labels map[string]string
	Held   []bool  // at the points of the Finding
	Value  float64 // the newest
}

// AlertSpan returns the range and the step with which a rule's query must be evaluated.
func AlertSpan(r *cluster.AlertRule) (back, step time.Duration) {
	step = max(AlertStep, (r.For / maxAlertSteps).Round(time.Second))
	back = max(r.For, alertResolveDelay) + 2*step
	return back - back%step, step
}

// Alerts returns the alerts that start, and the firing alerts that resolve. rules lists all rules; findings covers the
// rules whose query succeeded.
func Alerts(
	fire []*cluster.Alert, rules []cluster.AlertRule, findings []Finding, now time.Time,
) (begun []cluster.Alert, ended []cluster.AlertID) {
	on := map[cluster.AlertName]bool{}
	for _, r := range rules {
		on[r.Name] = !r.Off
	}
	known := map[string]*cluster.Alert{}
	for _, a := range fire {
		if on[a.Rule] {
			known[string(a.Rule)+"/"+cluster.LabelText(a.Labels)] = a
		} else {
			ended = append(ended, a.ID)
		}
	}
	for i := range findings {
		f := &findings[i]
		if !on[f.Rule.Name] {
			continue
		}
		firing, held := 0, map[string][]bool{}
		for _, c := range f.Series {
			held[string(f.Rule.Name)+"/"+cluster.LabelText(c.Labels)] = c.Held
		}
		for key, a := range known { // each alert once; sorted below
			if a.Rule != f.Rule.Name {
				continue
			}
			if f.resolved(held[key]) {
				ended = append(ended, a.ID)
			} else {
				firing++
			}
		}
		for _, c := range f.Series {
			since, lasts := f.lasts(c.Held, now)
			key := string(f.Rule.Name) + "/" + cluster.LabelText(c.Labels)
			if known[key] == nil && lasts && firing < maxAlertsOfRule {
				firing++
				begun = append(begun, cluster.Alert{ID: alertID(key, now), Rule: f.Rule.Name, Labels: c.Labels,
					Severity: f.Rule.Severity,
					Summary:  c.Summary(&f.Rule), Fix: f.Rule.FixFor(c.Labels), Since: since})
			}
		}
	}
	slices.Sort(ended)
	return begun, ended
}

// lasts reports whether a condition holds now and held at all measured points for the rule's duration. It also returns
// the time since which the condition is known to hold.
func (f *Finding) lasts(held []bool, now time.Time) (since time.Time, ok bool) {
	if !at(held, 0) || !at(f.Measured, 0) {
		return time.Time{}, false
	}
	for i := range f.Measured {
		age := time.Duration(i) * f.Step
		if !f.Measured[i] {
			continue
		}
		if !held[i] {
			break
		}
		since = now.Add(-age)
		ok = age >= f.Rule.For
	}
	return since, ok
}

// resolved reports whether a condition is known to have been absent for alertResolveDelay.
func (f *Finding) resolved(held []bool) bool {
	if !at(f.Measured, 0) {
		return false
	}
	for i := 0; i < len(f.Measured) && (i == 0 || time.Duration(i)*f.Step < alertResolveDelay); i++ {
		if at(held, i) || !f.Measured[i] {
			return false
		}
	}
	return true
}

func at(held []bool, i int) bool { return i < len(held) && held[i] }

// alertID derives the ID of a firing from its rule, its labels and the time of its detection.
func alertID(key string, now time.Time) cluster.AlertID {
	sum := sha256.Sum256([]byte(key + "\x00" + now.UTC().Format(time.RFC3339Nano)))
	return cluster.AlertID(hex.EncodeToString(sum[:8]))
}

// Summary fills the rule's text with the condition's values.
func (c *Condition) Summary(r *cluster.AlertRule) string {
	return fillSummary(*r, c.Labels, formatValue(c.Value))
}

// formatValue formats a value for messages: as a whole number from 10 up, and with two significant digits below that.
func formatValue(v float64) string {
	if math.Abs(v) >= 10 || v == math.Trunc(v) {
		return strconv.FormatFloat(math.Round(v), 'f', -1, 64)
	}
	return strconv.FormatFloat(v, 'g', 2, 64)
}

// Notification holds the pending notifications of one target, which are sent in one message.
type Notification struct {
	Target *cluster.AlertTarget
	Begun  []*cluster.Alert // most urgent first
	Ended  []*cluster.Alert
}

// PendingNotifications returns the pending notifications of all targets.
func PendingNotifications(st *cluster.State, now time.Time) []Notification {
	var all []Notification
	for t := range st.AlertTargets() {
		n := Notification{Target: t}
		for a := range st.Alerts() {
			switch st.PendingNotification(a, t, now) {
			case cluster.NotifyFiring:
				n.Begun = append(n.Begun, a)
			case cluster.NotifyResolved:
				n.Ended = append(n.Ended, a)
			}
		}
		if len(n.Begun)+len(n.Ended) > 0 {
			slices.SortFunc(n.Begun, cluster.CompareAlerts)
			slices.SortFunc(n.Ended, cluster.CompareAlerts)
			all = append(all, n)
		}
	}
	return all
}
