package alerts

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/scheduler"
	"paas/server/control/controltest"
)

// seriesWhile returns a series with a point at each step of q at which holds is true.
func seriesWhile(q api.MetricsQuery, labels map[string]string, holds func(time.Time) bool) []api.Series {
	s := api.Series{Labels: labels}
	for at := q.Start; !at.After(q.End); at = at.Add(q.Step) {
		if holds(at) {
			s.Points = append(s.Points, api.Point{At: at, Value: float64(at.Unix())})
		}
	}
	if s.Points == nil {
		return nil
	}
	return []api.Series{s}
}

func TestRememberedStepsEqualARangeQuery(t *testing.T) {
	p, start := controltest.New(t), time.Unix(1_000_000, 0)
	rule := cluster.AlertRule{Name: "errors", Query: "errors", For: 2 * time.Minute}
	back, step := scheduler.AlertSpan(&rule)
	rapid.Check(t, func(t *rapid.T) {
		held := rapid.SliceOfN(rapid.Bool(), 23, 23).Draw(t, "held")
		m := &fakeMetrics{series: func(q api.MetricsQuery) (all []api.Series) {
			for i, app := range []string{"blog", "shop"} {
				all = append(all, seriesWhile(q, map[string]string{"app": app}, func(at time.Time) bool {
					return held[(int(at.Unix()/15)+7*i)%len(held)]
				})...)
			}
			return all
		}}
		a, now := New(p, m, nil), start
		for _, steps := range rapid.SliceOfN(rapid.SampledFrom([]int{1, 1, 1, 1, 0, 20, -3}), 1, 20).Draw(t, "steps") {
			now = now.Add(time.Duration(steps) * step)
			f := scheduler.Finding{Rule: rule, Step: step, Measured: slices.Repeat([]bool{true}, int(back/step)+1)}
			ok, err := a.windowedFinding(t.Context(), &f, now)
			want, _ := a.conditions(t.Context(), rule.Query, now, back, step)
			same := func(a, b scheduler.Condition) bool {
				return maps.Equal(a.Labels, b.Labels) && slices.Equal(a.Held, b.Held) && (!a.Held[0] || a.Value == b.Value)
			}
			if err != nil || ok && (slices.Contains(f.Measured, false) || !slices.EqualFunc(f.Series, want, same)) {
				t.Fatalf("got %+v, %v; want %+v", f, err, want)
			}
		}
	})
}

func TestSlowRuleIsQueriedOnceAMinuteAndStillFires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, start := controltest.New(t), time.Now()
		controltest.CreateApp(t, p, "blog")
		var spans []time.Duration
		m := &fakeMetrics{series: func(q api.MetricsQuery) []api.Series {
			if q.Query == metric.Servers {
				return seriesWhile(q, nil, func(time.Time) bool { return true })
			}
			if !strings.HasPrefix(q.Query, "histogram_quantile") {
				return nil
			}
			time.Sleep(slowQuery)
			spans = append(spans, q.End.Sub(q.Start))
			return seriesWhile(q, map[string]string{"app": "blog"}, func(at time.Time) bool {
				return at.Sub(start) > 2*time.Minute && at.Sub(start) < 10*time.Minute
			})
		}}
		controltest.Run(t, New(p, m, nil).Part().Leading...)
		wantFiring(t, p, 7*time.Minute)
		wantFiring(t, p, 90*time.Second, "slow-answers")
		wantFiring(t, p, 2*time.Minute, "slow-answers")
		wantFiring(t, p, 90*time.Second)
		if len(spans) > 12 || spans[0] < 5*time.Minute || slices.Max(spans[1:]) != 0 {
			t.Errorf("queried ranges of %v in 12 minutes, want one long range and then a step per minute", spans)
		}
	})
}

func TestCostlyDefaultRulesAreWindowed(t *testing.T) {
	for _, r := range cluster.DefaultAlertRules() {
		if got, want := isWindowed(&cluster.State{}, &r), strings.Contains(r.Query, "["); got != want {
			t.Errorf("%s: windowed is %v, want %v", r.Name, got, want)
		}
	}
}
