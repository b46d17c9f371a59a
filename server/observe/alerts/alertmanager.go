package alerts

import (
	"slices"
	"time"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/observe/notify"
)

// repeatResolvedFor is how long a resolved alert is repeated, as Alertmanager's API asks of its clients.
const repeatResolvedFor = 5 * time.Minute

// repeatState records what an Alertmanager or a heartbeat URL has received from this server. It is not in the cluster's
// state: under a new leader, a resolved alert that Alertmanager missed expires on its own.
type repeatState struct {
	sentAt   time.Time
	resolved []*cluster.Alert // newest first
}

// due returns the pending notifications, and an empty one for each Alertmanager whose alerts must be repeated, and
// for each heartbeat that is due.
func (n *notifier) due(st *cluster.State, now time.Time) []scheduler.Notification {
	all := withDeployTargets(st, scheduler.PendingNotifications(st, now), now)
	n.mu.Lock()
	defer n.mu.Unlock()
	for t := range st.AlertTargets() {
		r := n.repeats[t.Name]
		pending := slices.ContainsFunc(all, func(x scheduler.Notification) bool { return x.Target.Name == t.Name })
		// Half a step of tolerance keeps the interval from growing by a whole step.
		if !repeats(t) || pending || now.Sub(r.sentAt) < notify.RepeatInterval-alertsEvery/2 {
			continue
		}
		if t.Kind == cluster.TargetHeartbeat || len(notifiedAlerts(st, t.Name))+len(r.recent(now)) > 0 {
			all = append(all, scheduler.Notification{Target: t})
		}
	}
	return all
}

// repeats reports whether t expects a request every notify.RepeatInterval.
func repeats(t *cluster.AlertTarget) bool {
	return t.Kind == cluster.TargetAlertmanager || t.Kind == cluster.TargetHeartbeat
}

// recent returns the resolved alerts that are still repeated at now.
func (r repeatState) recent(now time.Time) []*cluster.Alert {
	return slices.DeleteFunc(slices.Clone(r.resolved), func(a *cluster.Alert) bool {
		return now.Sub(a.Ended) > repeatResolvedFor
	})
}

// notifiedAlerts returns the firing alerts that a target has received.
func notifiedAlerts(st *cluster.State, target cluster.TargetName) (all []*cluster.Alert) {
	for a := range st.Alerts() {
		if a.Firing() && a.Notified[target] == cluster.NotifyFiring {
			all = append(all, a)
		}
	}
	return all
}

// withRepeats returns l with the alerts that an Alertmanager has received before.
func (n *notifier) withRepeats(st *cluster.State, target cluster.TargetName, l notify.Notification) notify.Notification {
	n.mu.Lock()
	defer n.mu.Unlock()
	l.Begun = slices.Concat(l.Begun, notifiedAlerts(st, target))
	l.Ended = slices.Concat(l.Ended, n.repeats[target].recent(l.At))
	return l
}

// recordRepeats notes that an Alertmanager has received l.
func (n *notifier) recordRepeats(target cluster.TargetName, l notify.Notification) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.repeats[target] = repeatState{sentAt: l.At, resolved: l.Ended}
}
