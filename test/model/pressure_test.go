//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/servertest"
)

// evictionReason is what the model's agents report of a replica that they have killed.
const evictionReason = "was killed because its node ran out of memory"

// useMemory lets a replica grow to its limit. If n is odd, its node then kills it, and it grows again. The event must name
// the app, and the replica must stay in its place.
func (m *model) useMemory(app cluster.AppName, n int) error {
	if p := m.current(app).Processes[m.processOf(app)]; !p.Burstable() {
		if err := m.prepare(func() error { return m.limit(app, 0) }); err != nil {
			return err
		}
	}
	m.frozen = true
	r := servertest.Pick(m.replicas(app), 0)
	if r.ID == "" {
		return cluster.NotFound("replica", "%s has no replica", app)
	}
	if n%2 == 1 {
		if err := m.evict(r); err != nil {
			return err
		}
	}
	m.report(r.ID, func(o *cluster.Observation) { o.UsedBytes = r.Process.MemoryBytes })
	if a, err := m.state().Allocation(r.ID); err != nil || a.Desired != cluster.DesiredRun {
		return fmt.Errorf("%s of %s has lost its place: %+v, %v", r.Instance(), app, a, err)
	}
	return nil
}

// evict kills a replica after the trial of its release, during which any crash would cause a rollback.
func (m *model) evict(r mesh.Assignment) error {
	for st := m.state(); st.OnTrial(st.LookupApp(r.App), time.Now()) != nil; st = m.state() {
		servertest.PassTime(time.Second)
	}
	index := m.state().Index()
	var was cluster.Observation
	m.report(r.ID, func(o *cluster.Observation) {
		was = *o
		*o = cluster.Observation{State: cluster.AllocationBackoff, ContainerID: o.ContainerID, StartedAt: o.StartedAt, Restarts: o.Restarts,
			ExitCode: 137, OOM: true, Reason: evictionReason, Symptom: cluster.Symptom{Evicted: true}}
	})
	m.report(r.ID, func(o *cluster.Observation) {
		*o = was
		o.ContainerID, o.Restarts, o.StartedAt, o.HealthySince = o.ContainerID+"e", o.Restarts+1, time.Now().UTC(), time.Now().UTC()
	})
	events := m.eventsSince(index, "instance.crashed")
	if was.Restarts < 2 && (len(events) != 1 || events[0].App != r.App || !strings.Contains(events[0].Text, evictionReason)) {
		return fmt.Errorf("the eviction of a replica of %s has the events %q", r.App, textsOf(events)) // later ones are thinned out
	}
	return nil
}

// report changes what the agent of a replica observes, and waits until the leader knows that.
func (m *model) report(id cluster.AllocationID, change func(*cluster.Observation)) {
	for _, h := range m.servers {
		var news []mesh.Observed
		h.Agent.Mu.Lock()
		if r := h.Agent.Replicas[id]; r != nil {
			change(&r.Observation)
			news = append(news, mesh.Observed{ID: id, Observation: r.Observation})
		}
		h.Agent.Mu.Unlock()
		if len(news) > 0 {
			_ = h.Session().Report(news) // the next session would report it too
		}
	}
	servertest.PassTime(200 * time.Millisecond)
}

func (m *model) eventsSince(index uint64, action string) []*cluster.Event {
	return slices.DeleteFunc(slices.Collect(m.state().EventsSince(index)), func(e *cluster.Event) bool { return e.Action != action })
}

// checkMemory requires that "paas nodes" counts each replica with what its agent has measured, or with its reservation if
// that is more. Until a replica is measured, it counts with what the scheduler expected.
func (m *model) checkMemory() error {
	st, want, measured := m.state(), map[cluster.NodeID]int64{}, false
	for _, h := range m.servers {
		h.Agent.Mu.Lock()
		for id, r := range h.Agent.Replicas {
			if a, err := st.Allocation(id); err == nil && a.Live() {
				p, used := r.Assignment.Process, cmp.Or(r.Observation.UsedBytes, a.ExpectedBytes)
				want[a.Node] += max(cmp.Or(p.ReservedBytes, p.MemoryBytes), min(used, p.MemoryBytes))
				measured = measured || used > 0
			}
		}
		h.Agent.Mu.Unlock()
	}
	if !measured {
		return nil
	}
	nodes, err := m.client().Nodes(m.ctx())
	for _, n := range slices.DeleteFunc(nodes, func(n api.NodeInfo) bool { return n.ReservedBytes == want[n.ID] }) {
		err = errors.Join(err, fmt.Errorf("%s shows %d bytes as taken, but its replicas take %d", n.Name, n.ReservedBytes, want[n.ID]))
	}
	return err
}

func textsOf(events []*cluster.Event) (texts []string) {
	for _, e := range events {
		texts = append(texts, string(e.App)+": "+e.Text)
	}
	return texts
}
