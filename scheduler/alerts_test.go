package scheduler

import (
	"fmt"
	"testing"
	"time"

	"paas/cluster"
)

// held reads times from now back: "x" held, "." did not, "?" nothing was measured.
func held(times string) (held, measured []bool) {
	for _, c := range times {
		held, measured = append(held, c == 'x'), append(measured, c != '?')
	}
	return held, measured
}

func TestAlertsBeginAndEndWhenTheConditionHasLasted(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for name, c := range map[string]struct {
		after time.Duration
		times string
		begun int // seconds that it is known to last; -1: it does not begin
		ended bool
	}{
		"at once":                  {0, "x....", 0, false},
		"gone for a moment":        {0, ".xxxx", -1, false},
		"never there":              {0, ".....", -1, true},
		"too short":                {time.Minute, "xxxx.", -1, false},
		"long enough":              {time.Minute, "xxxxx.", 60, false},
		"with a break":             {time.Minute, "xx.xxxx", -1, false},
		"nothing measured between": {time.Minute, "xx??xxx", 90, false},
		"nothing measured before":  {time.Minute, "xxx????", -1, false},
		"nothing measured now":     {time.Minute, "?xxxxxx", -1, false},
		"gone, but not for long":   {time.Minute, "...x...", -1, false},
		"gone for a minute":        {time.Minute, "....xxx", -1, true},
		"gone, not all measured":   {time.Minute, "..?....", -1, false},
	} {
		rule := cluster.AlertRule{Name: "busy", For: c.after, Summary: "{{app}} has {{value}}", Severity: cluster.SeverityInfo}
		f := Finding{Rule: rule, Step: AlertStep}
		series := Condition{Labels: map[string]string{"app": "blog"}, Value: 2.345}
		series.Held, f.Measured = held(c.times)
		f.Series = []Condition{series}
		rules := []cluster.AlertRule{rule}

		begun, _ := Alerts(nil, rules, []Finding{f}, now)
		switch {
		case (len(begun) == 1) != (c.begun >= 0):
			t.Errorf("%s: %d alerts begin", name, len(begun))
		case c.begun >= 0 && (!begun[0].Since.Equal(now.Add(-time.Duration(c.begun)*time.Second)) || begun[0].Summary != "blog has 2.3"):
			t.Errorf("%s: %+v, want it to last for %d s", name, begun[0], c.begun)
		}
		fires := &cluster.Alert{ID: "1", Rule: "busy", Labels: map[string]string{"app": "blog"}}
		begun, ended := Alerts([]*cluster.Alert{fires}, rules, []Finding{f}, now)
		if len(begun) != 0 || (len(ended) == 1) != c.ended {
			t.Errorf("%s, while it fires: begun %v, ended %v", name, begun, ended)
		}
	}
}

func TestAlertsOfRulesThatAreGoneEnd(t *testing.T) {
	fires := []*cluster.Alert{{ID: "1", Rule: "off"}, {ID: "2", Rule: "removed"}, {ID: "3", Rule: "unanswered"}}
	_, ended := Alerts(fires, []cluster.AlertRule{{Name: "off", Off: true}, {Name: "unanswered"}}, nil, time.Unix(0, 0))
	if fmt.Sprint(ended) != "[1 2]" {
		t.Errorf("ended %v, want those of rules that do not count any more", ended)
	}
}

// TestAQueryThatFindsEverythingIsBounded keeps a mistake from filling the state.
func TestAQueryThatFindsEverythingIsBounded(t *testing.T) {
	rule := cluster.AlertRule{Name: "all"}
	f := Finding{Rule: rule, Step: AlertStep, Measured: []bool{true}}
	for i := range 3 * maxAlertsOfRule {
		f.Series = append(f.Series, Condition{Labels: map[string]string{"n": fmt.Sprint(i)}, Held: []bool{true}})
	}
	if begun, _ := Alerts(nil, []cluster.AlertRule{rule}, []Finding{f}, time.Unix(0, 0)); len(begun) != maxAlertsOfRule {
		t.Errorf("%d alerts fire, the limit is %d", len(begun), maxAlertsOfRule)
	}
}

func TestAlertSpanCoversTheRule(t *testing.T) {
	for _, lasts := range []time.Duration{0, 15 * time.Second, time.Minute, 5 * time.Minute, time.Hour, 24 * time.Hour} {
		back, step := AlertSpan(&cluster.AlertRule{For: lasts})
		if back < lasts+step || back < alertResolveDelay || back%step != 0 || back/step > maxAlertSteps+10 {
			t.Errorf("%v: %d steps of %v", lasts, back/step, step)
		}
	}
}
