package fleet

import (
	"slices"
	"time"

	"paas/cluster"
	"paas/scheduler"
	"paas/wait"
)

// waiting lists the apps for which a router holds requests until a replica is ready.
type waiting struct {
	at   time.Time
	apps []cluster.AppName
}

// RecordWaiting stores the apps for which a router currently holds requests.
func (l *Loads) RecordWaiting(router cluster.NodeID, apps []cluster.AppName, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(apps) == 0 {
		delete(l.waiting, router)
		return
	}
	l.waiting[router] = waiting{now, apps}
	wait.Notify(l.held)
}

// recordCalled stores the apps that are in use through links. l.mu must be held.
func (l *Loads) recordCalled(apps []cluster.AppName, now time.Time) {
	for _, app := range apps {
		if recent(l.called[app], now, staleTime) == nil {
			wait.Notify(l.held) // it may be asleep
		}
		l.called[app] = []sample[struct{}]{{at: now}}
	}
}

// Calls returns whether a router or link waits for an app, and the time of its last request. It ignores requests held
// by nodes that have stopped reporting.
func (l *Loads) Calls(app cluster.AppName, now time.Time) (c scheduler.RequestActivity) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for router, w := range l.waiting {
		heard := now.Sub(w.at) < staleTime || recent(l.hosts[router], now, staleTime) != nil
		if heard && slices.Contains(w.apps, app) {
			c.Waiting = true
		}
	}
	for _, m := range slices.Backward(l.traffic[app]) {
		if m.value.requests > 0 || m.value.inFlight > 0 {
			c.Last = m.at
			break
		}
	}
	for _, m := range l.called[app] {
		c.Waiting = c.Waiting || now.Sub(m.at) < staleTime
		if m.at.After(c.Last) {
			c.Last = m.at
		}
	}
	return c
}

// Held returns a channel that receives when a router begins to hold requests for a sleeping app.
func (l *Loads) Held() <-chan struct{} { return l.held }
