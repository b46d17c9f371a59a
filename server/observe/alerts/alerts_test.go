package alerts

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/await"
	"paas/internal/testutil/heldport"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

// fakeMetrics returns the metrics of a healthy cluster, unless its fields override them.
type fakeMetrics struct {
	nodeDown, unavailable atomic.Bool
	// series is the result of every query if it is not nil.
	series func(api.MetricsQuery) []api.Series
}

func (m *fakeMetrics) Metrics(_ context.Context, q api.MetricsQuery) ([]api.Series, error) {
	switch {
	case m.series != nil:
		return m.series(q), nil
	case m.unavailable.Load():
		return nil, errors.New("no server stores metrics")
	case q.Query != metric.Servers && (q.Query != "paas_node_up == 0" || !m.nodeDown.Load()):
		return nil, nil
	}
	s := api.Series{Labels: map[string]string{"node": "h4"}}
	for at := q.Start; !at.After(q.End); at = at.Add(q.Step) {
		s.Points = append(s.Points, api.Point{At: at})
	}
	return []api.Series{s}, nil
}

func (*fakeMetrics) LatestSamples() []metric.SampleSet { return nil }

func (*fakeMetrics) UnknownMetrics(context.Context, string) ([]metric.UnknownMetric, error) {
	return nil, nil
}

// wantFiring advances the time and checks which rules fire.
func wantFiring(t *testing.T, p *control.Plane, after time.Duration, want ...cluster.AlertName) {
	t.Helper()
	time.Sleep(after)
	synctest.Wait()
	var got []cluster.AlertName
	for _, a := range Firing(p.Store.State()) {
		got = append(got, a.Rule)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("%v fire, want %v", got, want)
	}
}

func TestHealthyClusterHasNoAlerts(t *testing.T) {
	for name, off := range map[string]bool{"default rules": false, "other rules off": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := controltest.New(t)
				for _, r := range cluster.DefaultAlertRules() {
					if off && r.Name != cluster.AlertNoMetrics {
						controltest.Propose(t, p, command.SwitchAlertRule{By: control.Platform(), Name: r.Name, Off: true})
					}
				}
				controltest.Run(t, New(p, &fakeMetrics{}, nil).Part().Leading...)
				wantFiring(t, p, 10*time.Minute)
			})
		})
	}
}

func TestMissingMetricsAreAnAlertAndEndNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, m := controltest.New(t), &fakeMetrics{}
		m.nodeDown.Store(true)
		controltest.Run(t, New(p, m, nil).Part().Leading...)
		wantFiring(t, p, alertsEvery, "node-down")
		m.unavailable.Store(true)
		wantFiring(t, p, 5*time.Minute, "node-down")
		wantFiring(t, p, alertsEvery, "node-down", cluster.AlertNoMetrics)
		m.unavailable.Store(false)
		wantFiring(t, p, alertsEvery, "node-down")
	})
}

func TestAlertConditionsFollowARename(t *testing.T) {
	p := controltest.New(t)
	controltest.CreateApp(t, p, "blog")
	controltest.Propose(t, p, command.RenameApp{By: control.Platform(), Name: "blog", To: "weblog"})
	a := New(p, &fakeMetrics{series: func(q api.MetricsQuery) []api.Series {
		return []api.Series{
			{Labels: map[string]string{"app": "blog"}, Points: []api.Point{{At: q.Start, Value: 1}}},
			{Labels: map[string]string{"app": "weblog"}, Points: []api.Point{{At: q.End, Value: 2}}},
		}
	}}, nil)
	got, err := a.conditions(t.Context(), "errors", time.Now(), time.Minute, time.Minute)
	if err != nil || len(got) != 1 {
		t.Fatalf("got %+v, %v", got, err)
	}
	if c := got[0]; c.Labels["app"] != "weblog" || !slices.Equal(c.Held, []bool{true, true}) || c.Value != 2 {
		t.Errorf("got %+v", c)
	}
}

// A target that failed is retried after a delay, or immediately when it was corrected.
func TestFailedTargetIsRetried(t *testing.T) {
	var received atomic.Int32
	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { received.Add(1) }))
	defer webhook.Close()
	p, m := controltest.New(t), &fakeMetrics{}
	m.nodeDown.Store(true)
	a, now := New(p, m, nil), time.Now().UTC().Truncate(time.Second)
	controltest.Run(t, a.Part().Always...)
	targets := alertTargets{a.notifier}
	notify := func(url string) {
		t.Helper()
		target := api.SetAlertTarget{Kind: cluster.TargetWebhook, URL: cluster.Redacted(url)}
		_, err := targets.SetAlertTarget(t.Context(), "ops", target)
		if err := errors.Join(err, a.Evaluate(t.Context(), now)); err != nil {
			t.Fatal(err)
		}
		a.Notify(t.Context(), now)
	}
	notify("http://" + heldport.Address(t))
	await.True(t, "the failure is known", func() bool {
		list, err := targets.AlertTargets(t.Context())
		return err == nil && len(list) == 1 && strings.Contains(list[0].Problem, "refused")
	})
	if a.notifier.begin("ops", now) {
		t.Error("the target is retried immediately")
	}
	notify(webhook.URL)
	await.True(t, "the notification is recorded", func() bool { return len(scheduler.PendingNotifications(p.Store.State(), now)) == 0 })
	if n := received.Load(); n != 1 {
		t.Errorf("the webhook got %d requests, want 1", n)
	}
}
