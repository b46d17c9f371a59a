//go:build slow

package model

import (
	"fmt"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/servertest"
)

// hang freezes a web replica for a minute, in half of the cases across a leader change. Its container must be replaced
// once, unless its settings exempt it. No other container and no fact may change.
func (m *model) hang(app cluster.AppName, n int) error {
	a, web := m.state().Member(app, cluster.ProcessWeb), m.current(app).Processes[cluster.ProcessWeb]
	if a == nil || !a.Routed() {
		return cluster.NotFound("replica", "%s gets no requests", app)
	}
	var restarted []cluster.AllocationID
	for round := range 12 {
		if round == 3 && n%2 == 1 {
			if err := m.changeLeader(app, n/2); err != nil {
				return err
			}
		}
		if restarted = append(restarted, m.restartHung()...); len(restarted) == 0 {
			m.reportHung(a.ID)
		} else {
			m.reportHung()
		}
		servertest.PassTime(5 * time.Second)
	}
	m.reportHung()
	restarted = append(restarted, m.restartHung()...)
	servertest.PassTime(2 * time.Second)
	exempt := web.Check.Kind == cluster.CheckHTTP || web.Check.Kind == cluster.CheckNone
	mayWait := exempt || a.Hang != nil || len(m.state().LookupApp(app).Ports) > 0
	if len(restarted) > 1 || len(restarted) == 1 && (exempt || restarted[0] != a.ID) || len(restarted) == 0 && !mayWait {
		return fmt.Errorf("%s hung with the check %s, and %v were restarted", a.ID, web.Check.Kind, restarted)
	}
	if now, err := m.state().Allocation(a.ID); err == nil && (now.Hung() || now.ContainerToRestart() != "") {
		return fmt.Errorf("%s responds again, but has %+v", a.ID, now.Hang)
	}
	return nil
}

func (m *model) reportHung(ids ...cluster.AllocationID) {
	m.servers[0].Agent.SetRouterStatus(cluster.RouterStatus{Hung: ids})
}

// restartHung replaces the containers that the agents have been told to, and returns their replicas.
func (m *model) restartHung() (ids []cluster.AllocationID) {
	for _, h := range m.servers {
		var news []mesh.Observed
		h.Agent.Mu.Lock()
		for id, r := range h.Agent.Replicas {
			if r.Assignment.Hung != "" && r.Assignment.Hung == r.Observation.ContainerID {
				r.Observation.ContainerID += "r"
				r.Observation.Restarts++
				ids, news = append(ids, id), append(news, mesh.Observed{ID: id, Observation: r.Observation})
			}
		}
		h.Agent.Mu.Unlock()
		if len(news) > 0 {
			_ = h.Session().Report(news) // the next session would report it too
		}
	}
	return ids
}
