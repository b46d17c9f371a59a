//go:build slow

package model

import (
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// cutRequests replaces a web replica that has 2 requests and a WebSocket which never end, by a restart or, if n is odd, by a
// deployment. Exactly one event must report the requests.
func (m *model) cutRequests(app cluster.AppName, n int) error {
	st := m.state()
	a := st.Member(app, cluster.ProcessWeb)
	if a == nil || !a.Routed() {
		return cluster.NotFound("replica", "%s gets no requests", app)
	}
	if t := st.LookupApp(app).Traffic; t != nil && t.Timeout > cluster.DefaultDrain && len(a.Mounts) == 0 {
		return cluster.Conflict("timeout", "the drain would take as long as the timeout of %s", app)
	}
	router, replace := m.servers[0].Agent, m.restartApp
	if n%2 == 1 {
		replace = m.deploy
	}
	router.SetRouterStatus(cluster.RouterStatus{InFlight: map[cluster.AllocationID]int{a.ID: 3}, Streams: map[cluster.AllocationID]int{a.ID: 1}})
	defer router.SetRouterStatus(cluster.RouterStatus{})
	servertest.PassTime(logLead)
	if err := replace(app, 0); err != nil {
		return err
	}
	if err := m.settle(); err != nil {
		return err
	}
	m.cuts[m.label(app)]++
	events := m.eventsSince(st.Index(), "instance.cut")
	if len(events) != 1 || events[0].App != app || !strings.HasPrefix(events[0].Text, a.Instance()+" was stopped with 2 open requests") {
		return fmt.Errorf("2 requests to %s were cut off, and the events are %+v", app, events)
	}
	return nil
}

// checkCuts requires that the events of each app report the cuts that it has had under any name, and no others.
func (m *model) checkCuts() error {
	st, reported := m.state(), len(m.eventsSince(0, "instance.cut")) > 0
	for app := range st.Apps() {
		want := m.cuts[m.label(app.Name)]
		if want == 0 && !reported {
			continue
		}
		page, err := m.client().ListEvents(m.ctx(), api.EventQuery{App: app.Name, Action: []string{"instance.cut"}})
		own := slices.DeleteFunc(page.Items, func(e cluster.Event) bool { return e.At.Before(app.CreatedAt) })
		if err != nil || len(own) != want {
			return fmt.Errorf("%s had %d cuts, and has the events %+v, %v", app.Name, want, own, err)
		}
	}
	return nil
}
