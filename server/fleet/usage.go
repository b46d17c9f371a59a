package fleet

import (
	"cmp"
	"context"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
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
	actor := rest.ActorFrom(ctx)
	if app == "" {
		visible := func(name cluster.AppName) bool { return actor.May(cluster.RoleViewer, name) }
		return s.loads.usage(st, time.Now(), visible(""), visible), nil
	}
	if err := actor.Need(cluster.RoleViewer, app); err != nil {
		return nil, err
	}
	if _, err := st.App(app); err != nil {
		return nil, err
	}
	out := &api.Usage{}
	addAppUsage(out, st, s.loads.appUsage(st, app, time.Now()))
	sortUsage(out)
	return out, nil
}

// usage returns the mean usage over usageWindow of the apps that seen accepts, and of the nodes if hosts is set. It
// takes the lock for one app or node at a time, so that heartbeats do not wait for it.
func (l *Loads) usage(st *cluster.State, now time.Time, hosts bool, seen func(cluster.AppName) bool) *api.Usage {
	out, replicasOn := &api.Usage{}, map[cluster.NodeID]int{}
	for app := range st.Apps() {
		visible := seen(app.Name)
		if !visible && !hosts {
			continue
		}
		used := l.appUsage(st, app.Name, now)
		for _, r := range used.replicas {
			replicasOn[r.Node]++
		}
		if visible {
			addAppUsage(out, st, used)
		}
	}
	if hosts {
		for n := range st.Nodes() {
			if h, ok := l.hostUsage(n, now); ok {
				h.Replicas = replicasOn[n.ID]
				out.Hosts = append(out.Hosts, h)
			}
		}
	}
	sortUsage(out)
	return out
}

// appUsage is the usage of an app and of those of its replicas that were measured.
type appUsage struct {
	total    api.AppUsage
	replicas []replicaUsage
}

type replicaUsage struct {
	*cluster.Allocation
	cpuMilli, memoryBytes int64
}

// appUsage returns an app's mean usage over usageWindow. It reads only that app's replicas.
func (l *Loads) appUsage(st *cluster.State, app cluster.AppName, now time.Time) appUsage {
	l.mu.Lock()
	defer l.mu.Unlock()
	out, at := appUsage{total: api.AppUsage{App: app}}, now.Sub(l.since)
	for a := range st.AllocationsOf(app) {
		s := l.replicas[a.ID]
		if s == nil || !s.active(at, usageWindow) {
			continue
		}
		var cpu, memory, n float64
		for i := s.expired(at, usageWindow); i < s.n; i++ {
			v := s.get(i).value
			cpu, memory, n = cpu+float64(v.cpuMilli), memory+v.memoryBytes(), n+1
		}
		r := replicaUsage{a, int64(cpu / n), int64(memory / n)}
		out.replicas = append(out.replicas, r)
		out.total.Replicas++
		out.total.CPUMilli += r.cpuMilli
		out.total.MemoryBytes += r.memoryBytes
	}
	out.total.Requests, out.total.InFlight = l.traffic[app].rates(at, usageWindow)
	out.total.P95 = l.traffic[app].p95(at, usageWindow)
	return out
}

// addAppUsage appends an app and its replicas to out, unless no replica was measured.
func addAppUsage(out *api.Usage, st *cluster.State, used appUsage) {
	if len(used.replicas) == 0 {
		return
	}
	out.Apps = append(out.Apps, used.total)
	var release *cluster.Release
	for _, r := range used.replicas {
		if release == nil || release.Version != r.Release {
			release, _ = st.Release(r.App, r.Release) // without it, the limit is unknown
		}
		row := api.ReplicaUsageNow{App: r.App, Instance: r.Instance(), Node: control.NodeName(st, r.Node),
			CPUMilli: r.cpuMilli, MemoryBytes: r.memoryBytes}
		if release != nil {
			row.LimitBytes = release.Processes[r.Type].MemoryBytes
		}
		out.Replicas = append(out.Replicas, row)
	}
}

// hostUsage returns a node's mean usage over usageWindow without its replica count, and false if it has not reported.
func (l *Loads) hostUsage(node *cluster.Node, now time.Time) (api.HostUsage, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h, at := l.hosts[node.ID], now.Sub(l.since)
	if h == nil || !h.active(at, usageWindow) {
		return api.HostUsage{}, false
	}
	sum, n := h.sumOver(at, usageWindow)
	return api.HostUsage{Name: cmp.Or(node.Name, string(node.ID)), Zone: node.Zone,
		CPUPercent: sum.cpu / float64(n), MemoryPercent: sum.memory / float64(n)}, true
}

// sortUsage puts the busiest nodes, apps and replicas first.
func sortUsage(out *api.Usage) {
	slices.SortFunc(out.Hosts, func(a, b api.HostUsage) int {
		return cmp.Or(cmp.Compare(b.CPUPercent, a.CPUPercent), cmp.Compare(a.Name, b.Name))
	})
	slices.SortFunc(out.Apps, func(a, b api.AppUsage) int {
		return cmp.Or(cmp.Compare(b.CPUMilli, a.CPUMilli), cmp.Compare(b.Requests, a.Requests), cmp.Compare(a.App, b.App))
	})
	slices.SortFunc(out.Replicas, func(a, b api.ReplicaUsageNow) int {
		if c := cmp.Or(cmp.Compare(b.CPUMilli, a.CPUMilli), cmp.Compare(b.MemoryBytes, a.MemoryBytes)); c != 0 {
			return c
		}
		return cmp.Or(cmp.Compare(a.App, b.App), cmp.Compare(a.Instance, b.Instance))
	})
}
