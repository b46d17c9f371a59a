package fleet

import (
	"cmp"
	"context"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
)

// usageWindow is the period over which the usage API averages.
const usageWindow = 5 * time.Second

// usageService reports the current load of nodes, apps and replicas.
type usageService struct {
	*control.Plane
	loads *Loads
}

func (s *usageService) Usage(ctx context.Context, app cluster.AppName) (*api.Usage, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	actor := api.ActorFrom(ctx)
	if app != "" {
		if err := actor.Need(cluster.RoleViewer, app); err != nil {
			return nil, err
		}
		if _, err := st.App(app); err != nil {
			return nil, err
		}
	}
	return s.loads.usage(st, time.Now(), app == "" && actor.May(cluster.RoleViewer, ""), func(name cluster.AppName) bool {
		return (app == "" || app == name) && actor.May(cluster.RoleViewer, name)
	}), nil
}

// usage returns the mean usage over usageWindow of the apps that seen accepts, and of the nodes if hosts is set.
func (l *Loads) usage(st *cluster.State, now time.Time, hosts bool, seen func(cluster.AppName) bool) *api.Usage {
	l.mu.Lock()
	defer l.mu.Unlock()
	out, on, apps := &api.Usage{}, map[cluster.NodeID]int{}, map[cluster.AppName]*api.AppUsage{}
	for a := range st.Allocations() {
		used := mean(recent(l.replicas[a.ID], now, usageWindow), func(r cluster.ReplicaUsage) (float64, float64) {
			return float64(r.CPUMilli), float64(r.MemoryBytes)
		})
		if used == nil {
			continue
		}
		on[a.Node]++
		if !seen(a.App) {
			continue
		}
		r := api.ReplicaUsageNow{App: a.App, Instance: a.Instance(), Node: control.NodeName(st, a.Node),
			CPUMilli: int64(used[0]), MemoryBytes: int64(used[1])}
		if rel, err := st.Release(a.App, a.Release); err == nil {
			r.LimitBytes = rel.Processes[a.Type].MemoryBytes
		}
		out.Replicas = append(out.Replicas, r)
		app := apps[a.App]
		if app == nil {
			app = &api.AppUsage{App: a.App}
			app.Requests, app.InFlight, app.P95 = l.appTraffic(a.App, now, usageWindow)
			apps[a.App] = app
		}
		app.Replicas, app.CPUMilli, app.MemoryBytes = app.Replicas+1, app.CPUMilli+r.CPUMilli, app.MemoryBytes+r.MemoryBytes
	}
	for _, app := range apps {
		out.Apps = append(out.Apps, *app)
	}
	for n := range st.Nodes() {
		if used := mean(recent(l.hosts[n.ID], now, usageWindow), func(h hostLoad) (float64, float64) { return h.cpu, h.memory }); hosts && used != nil {
			out.Hosts = append(out.Hosts, api.HostUsage{Name: control.NodeName(st, n.ID), Zone: n.Zone,
				CPUPercent: used[0], MemoryPercent: used[1], Replicas: on[n.ID]})
		}
	}
	slices.SortFunc(out.Hosts, func(a, b api.HostUsage) int {
		return cmp.Or(cmp.Compare(b.CPUPercent, a.CPUPercent), cmp.Compare(a.Name, b.Name))
	})
	slices.SortFunc(out.Apps, func(a, b api.AppUsage) int {
		return cmp.Or(cmp.Compare(b.CPUMilli, a.CPUMilli), cmp.Compare(b.Requests, a.Requests), cmp.Compare(a.App, b.App))
	})
	slices.SortFunc(out.Replicas, func(a, b api.ReplicaUsageNow) int {
		return cmp.Or(cmp.Compare(b.CPUMilli, a.CPUMilli), cmp.Compare(b.MemoryBytes, a.MemoryBytes),
			cmp.Compare(a.App, b.App), cmp.Compare(a.Instance, b.Instance))
	})
	return out
}

// mean returns the means of two values over all samples, or nil without samples.
func mean[T any](all []sample[T], values func(T) (float64, float64)) []float64 {
	if len(all) == 0 {
		return nil
	}
	sum := make([]float64, 2)
	for _, m := range all {
		a, b := values(m.value)
		sum[0], sum[1] = sum[0]+a, sum[1]+b
	}
	return []float64{sum[0] / float64(len(all)), sum[1] / float64(len(all))}
}
