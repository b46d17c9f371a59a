package alerts

import (
	"maps"
	"slices"
	"time"

	"paas/cluster"
	"paas/scheduler"
)

// noteFading remembers the firing alerts whose condition no longer holds. They resolve only after a delay.
func (n *notifier) noteFading(firing []*cluster.Alert, found []scheduler.Finding) {
	fading := map[cluster.AlertID]bool{}
	for _, f := range found {
		for _, a := range firing {
			holds := func(c scheduler.Condition) bool { return c.Held[0] && maps.Equal(c.Labels, a.Labels) }
			if a.Rule == f.Rule.Name && f.Measured[0] && !slices.ContainsFunc(f.Series, holds) {
				fading[a.ID] = true
			}
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.fading = fading
}

// isOver reports whether the problem of a firing alert has ended since the alert began.
func (n *notifier) isOver(st *cluster.State, a *cluster.Alert) bool {
	if readsState(st, a.Rule) {
		_, lasts := failureBehind(st, a)
		return !lasts
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.fading[a.ID]
}

// current divides the pending notifications of a target in st into those to send now, and those that it will never need. The
// start of a problem that is over is in neither: it stays pending, in case the problem returns before its alert resolves.
func (n *notifier) current(st *cluster.State, t *cluster.AlertTarget) (send, skip scheduler.Notification) {
	var pending scheduler.Notification
	for _, news := range scheduler.PendingNotifications(st, time.Now()) {
		if news.Target.Name == t.Name {
			pending = news
		}
	}
	forPeople := t.Kind != cluster.TargetWebhook && t.Kind != cluster.TargetAlertmanager // programs select alerts by rule
	for _, a := range pending.Begun {
		switch {
		case n.isOver(st, a):
		case forPeople && repeatsDeployFailed(a, pending.Begun):
			skip.Begun = append(skip.Begun, a)
		default:
			send.Begun = append(send.Begun, a)
		}
	}
	stored := slices.Collect(st.Alerts())
	for _, a := range pending.Ended {
		// A program may have got the start from an attempt that seemed to fail, and would keep its incident open.
		if forPeople && (a.Notified[t.Name] == cluster.NotifyNone || repeatsDeployFailed(a, stored)) {
			skip.Ended = append(skip.Ended, a)
		} else {
			send.Ended = append(send.Ended, a)
		}
	}
	return send, skip
}

// repeatsDeployFailed reports whether a is about a release that was rolled back, and one of others reports that too.
func repeatsDeployFailed(a *cluster.Alert, others []*cluster.Alert) bool {
	return (a.Rule == cluster.AlertReleaseCrashed || a.Rule == cluster.AlertReleaseWorse) &&
		slices.ContainsFunc(others, func(o *cluster.Alert) bool { return o.Rule == cluster.AlertDeployFailed && o.App() == a.App() })
}
