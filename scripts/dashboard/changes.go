package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
)

// change modifies an app and notifies the pages.
func (m *fakeCluster) change(name cluster.AppName, how func(*api.AppInfo)) (*api.AppInfo, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.apps, func(a api.AppInfo) bool { return a.Name == name })
	if i < 0 {
		return nil, cluster.NotFound("app", "no app %s", name)
	}
	how(&m.apps[i])
	m.notify()
	a := m.apps[i]
	return &a, nil
}

// Stop stops replicas immediately, and starts them as healthy.
func (m *fakeCluster) Stop(ctx context.Context, name cluster.AppName, in api.Stop) (*api.ProcessList, error) {
	_, err := m.change(name, func(a *api.AppInfo) { stopTypes(a, in) })
	if err != nil {
		return nil, err
	}
	return m.Processes(ctx, name)
}

func stopTypes(a *api.AppInfo, in api.Stop) {
	a.Stopped, a.Wanted = nil, 0
	for _, t := range []cluster.ProcessType{"web", "worker"} {
		if !in.Start && (len(in.Types) == 0 || slices.Contains(in.Types, t)) {
			a.Stopped = append(a.Stopped, t)
		}
		a.Wanted += a.Quantity(t)
	}
	a.Healthy = a.Wanted
}

func (m *fakeCluster) Settle(context.Context, cluster.AppName, []cluster.ProcessType, func(api.Progress)) error {
	return nil
}

func (m *fakeCluster) UpdateApp(_ context.Context, name cluster.AppName, in api.UpdateApp) (*api.AppInfo, error) {
	folder, err := cluster.ParseFolder(*in.Folder)
	if err != nil {
		return nil, err
	}
	return m.change(name, func(a *api.AppInfo) { a.Folder, a.DeployBranch = folder, *in.DeployBranch })
}

func (m *fakeCluster) SetMaintenance(ctx context.Context, name cluster.AppName, in api.SetMaintenance) (*api.AppInfo, error) {
	return m.change(name, func(a *api.AppInfo) {
		a.Maintenance = nil
		if in.On {
			a.Maintenance = &cluster.Maintenance{Since: m.now, By: string(api.ActorFrom(ctx).User), Page: in.Page,
				Own: in.Page != ""}
		}
	})
}

// Runs returns one command of each kind, until the detached one is stopped.
func (m *fakeCluster) Runs(_ context.Context, app cluster.AppName) ([]api.OneOffRun, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	run := api.OneOffRun{Instance: "run.4711", App: app, Release: 2, NodeName: m.nodes[0].Name,
		StartedAt: m.now.Add(-4 * time.Minute), StartedBy: string(me)}
	all := []api.OneOffRun{run}
	if run.Instance, run.Detached = "run.1204", true; !m.ended {
		all = append(all, run)
	}
	return all, nil
}

func (m *fakeCluster) StopRun(_ context.Context, app cluster.AppName, _ string) error {
	_, err := m.change(app, func(*api.AppInfo) { m.ended = true })
	return err
}

// pastRuns returns the events of three finished commands: one succeeded, one never started, and one failed.
func (m *fakeCluster) pastRuns(app cluster.AppName) (all []cluster.Event) {
	for i, end := range []string{"exited with code 0", "did not run: the image has no such program", "exited with code 1"} {
		name, at := fmt.Sprintf("run.%d", 2000+i), m.now.Add(time.Duration(i-5)*10*time.Minute)
		all = append(all, cluster.Event{Index: uint64(100 + 2*i), At: at, Actor: string(me), Action: "run.started",
			App: app, Target: name, Text: "the command rake in " + name},
			cluster.Event{Index: uint64(101 + 2*i), At: at.Add(time.Minute), Actor: "paas", Action: "run.ended", App: app,
				Target: name, Text: name + " " + end})
	}
	return all
}
