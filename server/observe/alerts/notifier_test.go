package alerts

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

// withTarget returns a notifier with one target, which handler serves.
func withTarget(t *testing.T, kind cluster.TargetKind, handler http.HandlerFunc) *notifier {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	n := New(controltest.New(t), &fakeMetrics{}, nil).notifier
	in := api.SetAlertTarget{Kind: kind, URL: cluster.Redacted(server.URL)}
	if _, err := (alertTargets{n}).SetAlertTarget(t.Context(), "ops", in); err != nil {
		t.Fatal(err)
	}
	return n
}

// deliverDue sends the notifications that are due after a time, and returns their number.
func deliverDue(t *testing.T, n *notifier, after time.Duration) int {
	now := time.Now().Add(after)
	all := n.due(n.Store.State(), now)
	for _, news := range all {
		if n.begin(news.Target.Name, now) {
			n.deliver(t.Context(), news)
		}
	}
	return len(all)
}

func fire(t *testing.T, n *notifier, count int) {
	c := command.ChangeAlerts{By: control.Platform()}
	for i := range count {
		c.Begun = append(c.Begun, cluster.Alert{ID: cluster.AlertID(fmt.Sprintf("%016x", i)), Rule: "node-down",
			Labels: map[string]string{"node": fmt.Sprint("h", i)}, Severity: cluster.SeverityCritical, Summary: "down"})
	}
	controltest.Propose(t, n.Plane, c)
}

func TestAlertmanagerGetsAlertsEveryMinute(t *testing.T) {
	requests := make(chan string, 10)
	n := withTarget(t, cluster.TargetAlertmanager, func(_ http.ResponseWriter, r *http.Request) {
		var alerts []struct{ EndsAt time.Time }
		_ = json.NewDecoder(r.Body).Decode(&alerts)
		var states []string
		for _, a := range alerts {
			states = append(states, map[bool]string{true: "firing", false: "resolved"}[time.Until(a.EndsAt) > 0])
		}
		requests <- fmt.Sprint(states)
	})
	want := func(after time.Duration, want string) {
		t.Helper()
		got := "nothing"
		deliverDue(t, n, after)
		if len(requests) > 0 {
			got = <-requests
		}
		if got != want {
			t.Errorf("after %s: got %s, want %s", after, got, want)
		}
	}
	want(time.Hour, "nothing")
	fire(t, n, 2)
	want(0, "[firing firing]")
	want(0, "nothing")
	index := n.Store.State().Index()
	want(time.Minute, "[firing firing]")
	if n.Store.State().Index() != index {
		t.Error("a repeat changed the state")
	}
	controltest.Propose(t, n.Plane, command.ChangeAlerts{By: control.Platform(), Ended: []cluster.AlertID{"0000000000000000"}})
	want(0, "[firing resolved]")
	controltest.Propose(t, n.Plane, command.ChangeAlerts{By: control.Platform(), Ended: []cluster.AlertID{"0000000000000001"}})
	want(0, "[resolved resolved]")
	want(time.Minute, "[resolved resolved]")
	want(6*time.Minute, "nothing")
}

func TestLargeNotificationIsSentInParts(t *testing.T) {
	for _, status := range []int{http.StatusBadRequest, http.StatusRequestEntityTooLarge} {
		ids := make(chan string, 100)
		n := withTarget(t, cluster.TargetWebhook, func(w http.ResponseWriter, r *http.Request) {
			var body struct{ Alerts []struct{ ID string } }
			_ = json.NewDecoder(r.Body).Decode(&body)
			if len(body.Alerts) > 4 {
				w.WriteHeader(status)
				return
			}
			for _, a := range body.Alerts {
				ids <- a.ID
			}
		})
		fire(t, n, 11)
		for i := 0; i < 11 && deliverDue(t, n, 0) > 0; i++ {
		}
		var got []string
		for len(ids) > 0 {
			got = append(got, <-ids)
		}
		slices.Sort(got)
		if len(got) != 11 || len(slices.Compact(got)) != 11 {
			t.Errorf("after %d the webhook got %v, want each of 11 alerts once", status, got)
		}
	}
}

func TestAHeartbeatIsDueEveryMinuteAndGetsNoAlerts(t *testing.T) {
	requests := make(chan string, 10)
	n := withTarget(t, cluster.TargetHeartbeat, func(_ http.ResponseWriter, r *http.Request) { requests <- r.Method })
	first := deliverDue(t, n, 0)
	fire(t, n, 1)
	got := []int{first, deliverDue(t, n, 30*time.Second), deliverDue(t, n, time.Minute)}
	if !slices.Equal(got, []int{1, 0, 1}) || len(requests) != 2 {
		t.Errorf("%v were due, and %d arrived", got, len(requests))
	}
}
