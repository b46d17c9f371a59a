package fleet

import (
	"slices"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/scheduler"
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
		if now.Sub(l.called[app]) >= staleTime {
			wait.Notify(l.held) // it may be asleep
		}
		l.called[app] = now
	}
}

// Calls returns whether a router or link waits for an app, and the time of its last request. It ignores requests held
// by nodes that have stopped reporting.
func (l *Loads) Calls(app cluster.AppName, now time.Time) (c scheduler.RequestActivity) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for router, w := range l.waiting {
		heard := now.Sub(w.at) < staleTime || l.reported(router, now)
		if heard && slices.Contains(w.apps, app) {
			c.Waiting = true
		}
	}
	if s := l.traffic[app]; s != nil {
		for i := s.n - 1; i >= 0 && c.Last.IsZero(); i-- {
			if m := s.get(i); m.value.requests > 0 || m.value.inFlight > 0 {
				c.Last = now.Add(m.at - now.Sub(l.since))
			}
		}
	}
	if last, ok := l.called[app]; ok {
		c.Waiting = c.Waiting || now.Sub(last) < staleTime
		c.Last = cluster.Later(c.Last, last)
	}
	return c
}

// Held returns a channel that receives when a router begins to hold requests for a sleeping app.
func (l *Loads) Held() <-chan struct{} { return l.held }
