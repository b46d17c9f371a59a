package apitest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
)

// types returns the process types of the current release.
func (a *App) types() []cluster.ProcessType {
	if a.Info.Release == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(a.Info.Release.Processes))
}

func (a *App) processes() *api.ProcessList {
	list := &api.ProcessList{App: a.Info.Name, Release: a.Info.Current, Formation: a.Info.Formation,
		Processes:   map[cluster.ProcessType]api.ProcessInfo{},
		Allocations: filter(a.Allocations, func(x api.AllocationInfo) bool { return !a.Info.Stops(x.Type) })}
	for _, t := range a.types() {
		list.Processes[t] = api.ProcessInfo{Process: a.Info.Release.Processes[t], Quantity: a.Info.Scaled(t),
			Stopped: a.Info.Stops(t)}
	}
	return list
}

// CountReplicas recomputes Info.Wanted and Info.Healthy from the allocations that are not stopped.
func (a *App) CountReplicas() {
	list := a.processes().Allocations
	a.Info.Wanted = len(list)
	a.Info.Healthy = len(filter(list, func(x api.AllocationInfo) bool {
		return x.Healthy()
	}))
}

func (f *Fake) Processes(ctx context.Context, app cluster.AppName) (*api.ProcessList, error) {
	a, err := f.readApp(ctx, "Processes", app)
	return a.processes(), err
}

// Scale adds replicas as copies of the app's first one.
func (f *Fake) Scale(ctx context.Context, app cluster.AppName, in api.Scale) (*api.ProcessList, error) {
	a, err := f.writeApp(ctx, app, call{"Scale", app}, func(a *App) error {
		var x api.AllocationInfo
		if len(a.Allocations) > 0 {
			x = a.Allocations[0]
		}
		for _, c := range in.Changes {
			before := a.Info.Scaled(c.Type)
			if c.Relative {
				c.Quantity += before
			}
			a.Info.Formation[c.Type] = c.Quantity
			a.Allocations = filter(a.Allocations, func(x api.AllocationInfo) bool {
				return x.Type != c.Type || x.Slot <= c.Quantity
			})
			for x.Type, x.Slot = c.Type, before+1; x.Slot <= c.Quantity; x.Slot++ {
				x.Instance = x.Allocation.Instance()
				x.ID = cluster.AllocationID(fmt.Sprintf("a-%s-%s", app, x.Instance))
				a.Allocations = append(a.Allocations, x)
			}
		}
		a.CountReplicas()
		return nil
	})
	return a.processes(), err
}

// Stop takes effect immediately.
func (f *Fake) Stop(ctx context.Context, app cluster.AppName, in api.Stop) (*api.ProcessList, error) {
	a, err := f.writeApp(ctx, app, call{"Stop", app}, func(a *App) error {
		a.Info.Stopped = filter(a.types(), func(t cluster.ProcessType) bool {
			if len(in.Types) == 0 || slices.Contains(in.Types, t) {
				return !in.Start
			}
			return a.Info.Stops(t)
		})
		a.CountReplicas()
		return nil
	})
	return a.processes(), err
}

// AdjustProcess records its input as JSON, and makes no release.
func (f *Fake) AdjustProcess(ctx context.Context, app cluster.AppName, t cluster.ProcessType, in api.AdjustProcess) (*api.DeployResult, error) {
	text, _ := json.Marshal(in) // numbers and strings always encode
	return &api.DeployResult{App: app}, f.record(ctx, "AdjustProcess", app, t, string(text))
}

// Settle reports the state of each replica once.
func (f *Fake) Settle(ctx context.Context, app cluster.AppName, types []cluster.ProcessType,
	report func(api.Progress)) error {
	a, err := f.readApp(ctx, "Settle", app, types)
	for _, x := range a.processes().Allocations {
		report(api.Progress{Kind: api.ProgressInstance, Instance: &api.InstanceNews{Name: x.Instance, Node: x.NodeName,
			Zone: x.Zone, Release: x.Release, State: x.Observed.State, Desired: x.Desired}})
	}
	return err
}

func (f *Fake) Autoscales(ctx context.Context, app cluster.AppName) ([]api.AutoscaleInfo, error) {
	a, err := f.readApp(ctx, "Autoscales", app)
	return a.Autoscales, err
}

// SetAutoscale always gives the same reason for the number of replicas.
func (f *Fake) SetAutoscale(ctx context.Context, app cluster.AppName, t cluster.ProcessType,
	policy cluster.Autoscale) (*api.AutoscaleInfo, error) {
	info := api.AutoscaleInfo{Type: t, Autoscale: policy, Replicas: policy.Min,
		Why: "CPU 70 % for each of 2, target 70 %"}
	_, err := f.writeApp(ctx, app, call{"SetAutoscale", app, t, policy.String()}, func(a *App) error {
		if !slices.Contains(a.types(), t) {
			return cluster.NotFound("process_type", "app %s has no process type %s", app, t)
		}
		a.Autoscales = append(filter(a.Autoscales, func(x api.AutoscaleInfo) bool { return x.Type != t }), info)
		return policy.Validate()
	})
	return &info, err
}

func (f *Fake) EndAutoscale(ctx context.Context, app cluster.AppName, t cluster.ProcessType) error {
	_, err := f.writeApp(ctx, app, call{"EndAutoscale", app, t}, func(a *App) error {
		return remove(&a.Autoscales, func(x api.AutoscaleInfo) bool { return x.Type == t },
			cluster.NotFound("autoscale", "%s of app %s is not autoscaled", t, app))
	})
	return err
}

// StartRun starts run.4711 on the node of the app's first replica.
func (f *Fake) StartRun(ctx context.Context, app cluster.AppName, in api.StartRun) (*api.OneOffRun, error) {
	run := api.OneOffRun{Instance: "run.4711", App: app, StartedAt: f.Snapshot().Now, StartedBy: actor(ctx),
		Detached: true}
	_, err := f.writeApp(ctx, app, call{"StartRun", app, in.Command, reveal(in.Env)}, func(a *App) error {
		if len(a.Allocations) > 0 {
			run.Release, run.NodeName = a.Allocations[0].Release, a.Allocations[0].NodeName
		}
		a.Runs = append(a.Runs, run)
		return nil
	})
	return &run, err
}

func (f *Fake) Runs(ctx context.Context, app cluster.AppName) ([]api.OneOffRun, error) {
	a, err := f.readApp(ctx, "Runs", app)
	return a.Runs, err
}

func (f *Fake) StopRun(ctx context.Context, app cluster.AppName, instance string) error {
	_, err := f.writeApp(ctx, app, call{"StopRun", app, instance}, func(a *App) error {
		return remove(&a.Runs, func(r api.OneOffRun) bool { return r.Instance == instance },
			cluster.NotFound("instance", "app %s has no one-off job %.60q", app, instance))
	})
	return err
}

func (f *Fake) Run(ctx context.Context, in mesh.RunRequest, _ mesh.Terminal) (int, error) {
	return 0, f.record(ctx, "Run", in.App)
}

func (f *Fake) Exec(ctx context.Context, in mesh.ExecRequest, _ mesh.Terminal) (int, error) {
	return 0, f.record(ctx, "Exec", in.App)
}

func (f *Fake) Copy(ctx context.Context, in mesh.CopyRequest, _ mesh.Terminal) (int, error) {
	return 0, f.record(ctx, "Copy", in.App)
}

func (f *Fake) Connect(ctx context.Context, in mesh.ConnectRequest, _ mesh.Terminal) (int, error) {
	return 0, f.record(ctx, "Connect", in.App)
}
