package apps

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/scheduler"
	"paas/server/control"
	"paas/store/command"
)

const (
	// routersReportTime is how long a new leader waits for the routers' statuses. Without them, every hang would seem over.
	routersReportTime = 10 * time.Second
	// hangInterval is the time between two passes while a replica hangs.
	hangInterval = time.Second
)

// watchHangs records the hangs that routers report, and has the replicas restarted.
func (m *Manager) watchHangs(ctx context.Context) error {
	if wait.Sleep(ctx, routersReportTime) != nil {
		return nil
	}
	st, watched := m.plane.Store.State(), map[cluster.AllocationID]bool{}
	for app := range st.Apps() {
		for a := range st.ReplicasOf(app.Name) {
			if a.Hang != nil {
				watched[a.ID] = true
			}
		}
	}
	for ; ctx.Err() == nil; st = m.plane.Store.State() {
		reported, more := m.config.Fleet.HungReplicas(st)
		maps.Copy(watched, reported)
		if plan := m.planHangs(st, watched, reported); !plan.Empty() {
			if _, err := m.plane.Store.Propose(ctx, command.ApplyPlan{By: control.Platform(), Plan: plan}); err != nil && ctx.Err() == nil {
				m.plane.Log.Warn("hung replicas not recorded", "err", err)
			}
		}
		var again <-chan time.Time
		if len(watched) > 0 {
			again, more = time.After(hangInterval), nil
		}
		select {
		case <-again:
		case <-more:
		case <-ctx.Done():
		}
	}
	return nil
}

// planHangs also removes the replicas from watched that are neither reported nor marked.
func (m *Manager) planHangs(st *cluster.State, watched, reported map[cluster.AllocationID]bool) cluster.Plan {
	plan := cluster.Plan{Index: st.Index()}
	for _, id := range slices.Sorted(maps.Keys(watched)) {
		a, err := st.Allocation(id)
		if err != nil || !reported[id] && (a.Hang == nil || a.Hang.Container == "") {
			delete(watched, id)
			continue
		}
		var facts scheduler.HangFacts
		if reported[id] && st.Supports(cluster.LevelHangs) {
			facts = m.hangFacts(st, a)
		}
		if next := scheduler.NextHang(a, facts, time.Now().UTC()); next != *cmp.Or(a.Hang, &cluster.Hang{}) {
			plan.Hangs = append(plan.Hangs, cluster.HangUpdate{ID: id, Hang: next})
		}
	}
	return plan
}

// hangFacts describes a replica that a router has reported.
func (m *Manager) hangFacts(st *cluster.State, a *cluster.Allocation) (f scheduler.HangFacts) {
	app := st.LookupApp(a.App)
	node, _ := st.Node(a.Node)
	release, _ := st.Release(a.App, a.Release)
	if app == nil || node == nil || release == nil || st.NodeLost(a.Node) {
		return f
	}
	process := release.Processes[a.Type]
	if slices.ContainsFunc(app.Ports, func(p cluster.PublicPort) bool { return p.Target == 0 || int(p.Target) == process.Port }) {
		return f // the port may not speak HTTP at all
	}
	f = scheduler.HangFacts{Reported: true, Check: process.Check.Kind, NodeLevel: node.FeatureLevel}
	for _, l := range app.Links {
		if to := st.LookupApp(l.To); to != nil && m.isDown(st, to) && dependsOn(app, l, to) {
			f.Database = to.Name
		}
	}
	return f
}

// dependsOn tells the links that an app needs from those that only put the services of a project on one network.
func dependsOn(app *cluster.App, l cluster.Link, to *cluster.App) bool {
	return to.Service != nil || l.Variable != "" || !app.SameProject(to) || slices.Contains(app.Project.DependsOn, to.Project.Service)
}

// isDown reports whether a database accepts no writes, or another app has replicas of which none is healthy.
func (m *Manager) isDown(st *cluster.State, app *cluster.App) (down bool) {
	if app.Service != nil {
		primary := st.Member(app.Name, app.Service.Process())
		return primary == nil || primary.Observed.State != cluster.AllocationHealthy || m.config.Databases.WriteError(st, app) != ""
	}
	for a := range st.ReplicasOf(app.Name) {
		if a.Observed.State == cluster.AllocationHealthy && !st.NodeLost(a.Node) {
			return false
		}
		down = down || a.Desired == cluster.DesiredRun && !a.Completed()
	}
	return down || len(app.Stopped) > 0
}
