package integration

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/heldport"
	"paas/scheduler"
	"paas/server/control/controltest"
	"paas/server/observe/alerts"
	"paas/server/servertest"
)

// fakeMetrics is an alerts.Querier that reports one node as down while down is set.
type fakeMetrics struct{ down atomic.Bool }

func (m *fakeMetrics) Metrics(_ context.Context, q api.MetricsQuery) ([]api.Series, error) {
	s := api.Series{Labels: map[string]string{"__name__": "m", "node": "h4"}}
	for at := q.Start; !at.After(q.End); at = at.Add(q.Step) {
		s.Points = append(s.Points, api.Point{At: at})
	}
	switch {
	case q.Query == metric.Servers, q.Query == "paas_node_up == 0" && m.down.Load():
		return []api.Series{s}, nil
	case strings.Contains(q.Query, "nonsense"):
		return nil, cluster.Invalid("query", "the query failed")
	}
	return nil, nil
}

func (*fakeMetrics) LatestSamples() []metric.SampleSet { return nil }

func (m *fakeMetrics) UnknownMetrics(_ context.Context, query string) ([]metric.UnknownMetric, error) {
	if strings.Contains(query, "relase") {
		return []metric.UnknownMetric{{Name: "paas_app_relase", Near: []string{metric.AppRelease}}}, nil
	}
	return nil, nil
}

// startWebhook starts a webhook receiver, which sends "rule status" to heard for each alert.
func startWebhook(t *testing.T) (url string, heard chan string) {
	t.Helper()
	heard = make(chan string, 100)
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var got struct {
			Test   bool
			Alerts []struct{ Rule, Status string }
		}
		if err := json.NewDecoder(r.Body).Decode(&got); err != nil {
			t.Errorf("a webhook got what is no JSON: %v", err)
		}
		if got.Test {
			heard <- "test"
		}
		for _, a := range got.Alerts {
			heard <- a.Rule + " " + a.Status
		}
	}))
	t.Cleanup(s.Close)
	return s.URL, heard
}

// newAlerter returns an alerter for h's server that the test runs step by step.
func newAlerter(h *servertest.Host, m alerts.Querier) *alerts.Alerter {
	h.T.Helper()
	a := alerts.New(h.Server.Plane, m, h.Server.Components().Peers)
	controltest.Run(h.T, a.Part().Always...)
	return a
}

// evaluate evaluates the rules once, as the leader does every 15 seconds.
func evaluate(h *servertest.Host, a *alerts.Alerter, now time.Time) {
	h.T.Helper()
	if err := a.Evaluate(h.T.Context(), now); err != nil {
		h.T.Fatal(err)
	}
	a.Notify(h.T.Context(), now)
}

// awaitDelivery waits until all notifications are delivered.
func awaitDelivery(h *servertest.Host, now time.Time) {
	h.T.Helper()
	h.Await("targets were told", func() bool { return len(scheduler.PendingNotifications(h.Server.Store.State(), now)) == 0 })
}

func wantNotification(t *testing.T, heard <-chan string, want string) {
	t.Helper()
	select {
	case got := <-heard:
		if got != want {
			t.Errorf("the webhook heard %q, want %q", got, want)
		}
	case <-time.After(servertest.LongEnough):
		t.Errorf("the webhook did not hear %q", want)
	}
}

// The server restarts while the alert fires.
func TestAlertsNotifyOnceAcrossARestart(t *testing.T) {
	t.Parallel()
	h, m := servertest.NewHost(t), &fakeMetrics{}
	url, heard := startWebhook(t)
	if _, err := h.Client.SetAlertTarget(t.Context(), "ops",
		api.SetAlertTarget{Kind: cluster.TargetWebhook, URL: cluster.Redacted(url)}); err != nil {
		t.Fatal(err)
	}
	m.down.Store(true)
	now := time.Now().UTC().Truncate(time.Second)
	a := newAlerter(h, m)
	evaluate(h, a, now)
	wantNotification(t, heard, "node-down firing")
	awaitDelivery(h, now)
	if list, err := h.Client.Alerts(t.Context()); err != nil || len(list.Alerts) != 1 || list.Alerts[0].Summary != "node h4 is not responding" {
		t.Errorf("%+v, %v", list, err)
	}
	if s, err := h.Client.Status(t.Context()); err != nil || len(s.Alerts) != 1 {
		t.Errorf("%+v, %v, want it to show the alert", s, err)
	}

	h.Restart()
	a = newAlerter(h, m)
	evaluate(h, a, now.Add(15*time.Second))
	m.down.Store(false)
	evaluate(h, a, now.Add(30*time.Second))
	wantNotification(t, heard, "node-down ended")
	awaitDelivery(h, now)
	evaluate(h, a, now.Add(45*time.Second))
	if len(heard) > 0 {
		t.Errorf("the webhook was also told %q", <-heard)
	}
}

// The leader changes while a notification is being sent.
func TestNewLeaderLearnsOfDeliveredNotifications(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 3)
	at, others := g.Leader()
	url, heard := startWebhook(t)
	if _, err := g[at].Client.SetAlertTarget(t.Context(), "ops",
		api.SetAlertTarget{Kind: cluster.TargetWebhook, URL: cluster.Redacted(url)}); err != nil {
		t.Fatal(err)
	}
	m := &fakeMetrics{}
	m.down.Store(true)
	now := time.Now().UTC().Truncate(time.Second)
	if err := newAlerter(g[at], m).Evaluate(t.Context(), now); err != nil {
		t.Fatal(err)
	}
	follower := g[others[0]]
	follower.Await("the alert is known here", func() bool {
		return len(scheduler.PendingNotifications(follower.Server.Store.State(), now)) == 1
	})
	newAlerter(follower, m).Notify(t.Context(), now)
	wantNotification(t, heard, "node-down firing")
	awaitDelivery(g[at], now)
}

func TestAlertTargetsCanBeTested(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	if _, err := h.Client.TestAlertTargets(t.Context(), ""); cluster.KindOf(err) != cluster.KindNotFound {
		t.Errorf("without a target: %v", err)
	}
	url, heard := startWebhook(t)
	gone := "http://" + heldport.Address(t)
	for name, to := range map[cluster.TargetName]string{"ops": url, "old": gone} {
		if _, err := h.Client.SetAlertTarget(t.Context(), name,
			api.SetAlertTarget{Kind: cluster.TargetWebhook, URL: cluster.Redacted(to + "/hunter2")}); err != nil {
			t.Fatal(err)
		}
	}
	got, err := h.Client.TestAlertTargets(t.Context(), "")
	if err != nil || len(got) != 2 || got[0].OK || !strings.Contains(got[0].Response, "refused") || !got[1].OK ||
		!strings.HasPrefix(got[1].Response, "200") {
		t.Errorf("%+v, %v", got, err)
	}
	wantNotification(t, heard, "test")
	list, err := h.Client.AlertTargets(t.Context())
	if err != nil || len(list) != 2 || strings.Contains(list[0].Shown, "hunter2") {
		t.Errorf("%+v, %v, want addresses without their secret", list, err)
	}
	if err := h.Client.RemoveAlertTarget(t.Context(), "old"); err != nil {
		t.Error(err)
	}
	if got, err := h.Client.TestAlertTargets(t.Context(), "old"); cluster.KindOf(err) != cluster.KindNotFound {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestAChannelAtTheClusterItselfIsRefused(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	own := api.SetAlertTarget{Kind: cluster.TargetWebhook, URL: cluster.Redacted("https://" + h.Server.Addr().String() + "/v1/apps")}
	h.WantError(servertest.ErrorOf(h.Client.SetAlertTarget(t.Context(), "ops", own)), cluster.KindInvalid, "ops was not added")
	if list, err := h.Client.AlertTargets(t.Context()); err != nil || len(list) != 0 {
		t.Errorf("the channels are %+v, %v", list, err)
	}
}

func TestRuleReportsAFailedQuery(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		a := newAlerter(h, &fakeMetrics{})
		in := api.SetAlertRule{Query: "nonsense(", Summary: "x"}
		if _, err := a.SetAlertRule(t.Context(), "busy", in); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%v, want the query refused", err)
		}
		if _, err := h.Client.SetAlertRule(t.Context(), "busy", in); err != nil { // the server has no metrics store
			t.Fatal(err)
		}
		evaluate(h, a, time.Now().UTC())
		list, err := a.Alerts(t.Context())
		if err != nil || list.Rules[2].Name != "busy" || !list.Rules[2].Own || list.Rules[2].Problem == "" || list.Rules[0].Problem != "" {
			t.Errorf("%+v, %v", list, err)
		}
		if err := h.Client.RemoveAlertRule(t.Context(), "busy"); err != nil {
			t.Error(err)
		}
	})
}

func TestARuleCanBeCheckedBeforeItIsSaved(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, m := servertest.NewHost(t), &fakeMetrics{}
		m.down.Store(true)
		a := newAlerter(h, m)
		in := api.SetAlertRule{Query: "paas_node_up == 0", Summary: "{{node}} is down: {{value}}"}
		got, err := a.CheckAlertRule(t.Context(), "mine", in)
		if err != nil || got.Total != 1 || len(got.Found) != 1 || got.Found[0].Summary != "h4 is down: 0" || got.Problem != "" {
			t.Errorf("%+v, %v", got, err)
		}
		in.Query = "paas_app_relase > 1"
		if got, err := a.CheckAlertRule(t.Context(), "mine", in); err != nil || got.Total != 0 || len(got.UnknownMetrics) != 1 {
			t.Errorf("%+v, %v, want the name that nothing is measured under", got, err)
		}
		in.Query = "nonsense("
		if _, err := a.CheckAlertRule(t.Context(), "mine", in); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%v, want the query refused", err)
		}
		if got, err := h.Client.CheckAlertRule(t.Context(), "mine", in); err != nil || got.Problem == "" { // the server has no metrics store
			t.Errorf("%+v, %v, want to hear why there is no answer", got, err)
		}
		if _, err := h.Server.Store.State().AlertRule("mine"); err == nil {
			t.Error("the rule was saved")
		}
	})
}

func TestAReplacedTargetIsNamed(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		for i, want := range []string{"", "slack, https://chat.example.com", "webhook, https://ops.example.com"} {
			in := api.SetAlertTarget{Kind: cluster.TargetSlack, URL: "https://chat.example.com/hunter2"}
			if i == 1 {
				in = api.SetAlertTarget{Kind: cluster.TargetWebhook, URL: "https://ops.example.com/hunter2"}
			}
			if got, err := h.Client.SetAlertTarget(t.Context(), "ops", in); err != nil || got.Replaced != want {
				t.Errorf("%d: replaced %+v, %v, want %q", i, got, err, want)
			}
		}
	})
}
