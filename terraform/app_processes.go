package main

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"paas/api"
	"paas/cluster"
)

// maxMemoryMB is the API's limit.
const maxMemoryMB = 4 << 20

type autoscaleModel struct {
	Min               int      `tfsdk:"min"`
	Max               int      `tfsdk:"max"`
	CPU               *int     `tfsdk:"cpu"`
	Memory            *int     `tfsdk:"memory"`
	HostCPU           *int     `tfsdk:"host_cpu"`
	RPS               *int     `tfsdk:"rps"`
	InFlight          *int     `tfsdk:"in_flight"`
	P95MS             *int64   `tfsdk:"p95_ms"`
	DownWindowSeconds *int64   `tfsdk:"down_window_seconds"`
	IdleSeconds       *int64   `tfsdk:"idle_seconds"`
	Schedule          []string `tfsdk:"schedule"`
	Query             *string  `tfsdk:"query"`
	Target            *float64 `tfsdk:"target"`
}

func autoscaleAttribute() schema.Attribute {
	attributes := map[string]schema.Attribute{
		"min": schema.Int64Attribute{Required: true}, "max": schema.Int64Attribute{Required: true},
		"schedule": schema.ListAttribute{Optional: true, ElementType: types.StringType},
		"query":    schema.StringAttribute{Optional: true}, "target": schema.Float64Attribute{Optional: true},
	}
	for _, name := range []string{"cpu", "memory", "host_cpu", "rps", "in_flight", "p95_ms", "down_window_seconds", "idle_seconds"} {
		attributes[name] = schema.Int64Attribute{Optional: true}
	}
	return schema.MapNestedAttribute{Optional: true, NestedObject: schema.NestedAttributeObject{Attributes: attributes},
		Description: "Autoscaling by process type, with the settings of paas autoscale set."}
}

func (m autoscaleModel) policy() cluster.Autoscale {
	return cluster.Autoscale{Min: m.Min, Max: m.Max, CPUPercent: value(m.CPU), MemoryPercent: value(m.Memory),
		HostCPUPercent: value(m.HostCPU), Requests: value(m.RPS), InFlight: value(m.InFlight),
		P95:        time.Duration(value(m.P95MS)) * time.Millisecond,
		DownWindow: time.Duration(value(m.DownWindowSeconds)) * time.Second,
		Idle:       time.Duration(value(m.IdleSeconds)) * time.Second,
		Schedule:   m.Schedule, Query: value(m.Query), Target: value(m.Target)}
}

func (m autoscaleModel) refreshed(p cluster.Autoscale) autoscaleModel {
	if !slices.Equal(m.Schedule, p.Schedule) {
		m.Schedule = p.Schedule
	}
	return autoscaleModel{Min: p.Min, Max: p.Max, CPU: refreshed(m.CPU, p.CPUPercent),
		Memory: refreshed(m.Memory, p.MemoryPercent), HostCPU: refreshed(m.HostCPU, p.HostCPUPercent),
		RPS: refreshed(m.RPS, p.Requests), InFlight: refreshed(m.InFlight, p.InFlight),
		P95MS:             refreshed(m.P95MS, p.P95.Milliseconds()),
		DownWindowSeconds: refreshed(m.DownWindowSeconds, int64(p.DownWindow.Seconds())),
		IdleSeconds:       refreshed(m.IdleSeconds, int64(p.Idle.Seconds())),
		Schedule:          m.Schedule, Query: refreshed(m.Query, p.Query), Target: refreshed(m.Target, p.Target)}
}

func (m appModel) validateProcesses() error {
	for t, n := range m.Scale {
		if _, both := m.Autoscale[t]; both {
			return invalid("%s is in both scale and autoscale", t)
		} else if n < 0 || n > cluster.MaxReplicas {
			return invalid("%s cannot have %d replicas", t, n).Because("the range is 0 to %d", cluster.MaxReplicas)
		}
	}
	for t, mb := range m.MemoryMB {
		if mb < 1 || mb > maxMemoryMB {
			return invalid("%s cannot have %d MB of memory", t, mb).Because("the range is 1 to %d", maxMemoryMB)
		}
	}
	for t, a := range m.Autoscale {
		policy := a.policy()
		if err := cmp.Or(cluster.ProcessType(t).Validate(), policy.ValidateFor(cluster.ProcessType(t))); err != nil {
			return err
		}
	}
	return nil
}

func memoryMB(app *api.AppInfo, t string) int64 {
	return cmp.Or(value(app.Release).Processes[cluster.ProcessType(t)].MemoryBytes, app.Manual[cluster.ProcessType(t)].MemoryBytes) >> 20
}

func (m *appModel) refreshProcesses(app *api.AppInfo) {
	for t := range m.MemoryMB {
		m.MemoryMB[t] = memoryMB(app, t)
	}
	for t := range m.Scale {
		m.Scale[t] = app.Scaled(cluster.ProcessType(t))
		if _, automatic := app.Autoscale[cluster.ProcessType(t)]; automatic {
			delete(m.Scale, t)
		}
	}
	for t, a := range m.Autoscale {
		if policy, ok := app.Autoscale[cluster.ProcessType(t)]; ok {
			m.Autoscale[t] = a.refreshed(policy)
		} else {
			delete(m.Autoscale, t)
		}
	}
}

func (s *session) resize(ctx context.Context, app *api.AppInfo, old, m appModel) error {
	for _, t := range slices.Sorted(maps.Keys(m.MemoryMB)) {
		// The default limit may be the same, but an explicit one is also reserved.
		unreserved := old.MemoryMB[t] == 0 && value(app.Release).Processes[cluster.ProcessType(t)].Burstable()
		if m.MemoryMB[t] == memoryMB(app, t) && !unreserved {
			continue
		}
		err := s.await(ctx, func() (*api.DeployResult, error) {
			return s.AdjustProcess(ctx, app.Name, cluster.ProcessType(t), api.AdjustProcess{MemoryBytes: m.MemoryMB[t] << 20})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// scale sets the autoscaling policies and replica counts, and waits for the replicas.
func (s *session) scale(ctx context.Context, app *api.AppInfo, old, m appModel) error {
	for t := range app.Autoscale {
		_, owned := old.Autoscale[string(t)]
		_, wanted := m.Autoscale[string(t)]
		if _, fixed := m.Scale[string(t)]; fixed || owned && !wanted {
			if err := s.EndAutoscale(ctx, app.Name, t); err != nil {
				return err
			}
		}
	}
	for t, a := range m.Autoscale {
		if _, err := s.SetAutoscale(ctx, app.Name, cluster.ProcessType(t), a.policy()); err != nil {
			return err
		}
	}
	if len(m.Scale) == 0 {
		return nil
	}
	var in api.Scale
	var scaled []cluster.ProcessType
	for t, n := range m.Scale {
		in.Changes = append(in.Changes, api.ScaleChange{Type: cluster.ProcessType(t), Quantity: n})
		scaled = append(scaled, cluster.ProcessType(t))
	}
	list, err := s.Scale(ctx, app.Name, in)
	if err != nil || list.Release == 0 || maps.Equal(old.Scale, m.Scale) {
		return err
	}
	return s.Settle(ctx, app.Name, scaled, s.progress)
}
