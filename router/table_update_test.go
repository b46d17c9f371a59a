package router

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/cluster/routeset"
)

// After any series of changes, a router has the same table as one that got only the last set.
func TestIncrementalTableEqualsFullOne(t *testing.T) {
	hosts := []string{"a.test", "b.test", "*.test", "x.a.test"}
	rapid.Check(t, func(t *rapid.T) {
		var set routeset.Set
		incremental := newRouter(Config{Node: "n0"})
		for range rapid.IntRange(1, 8).Draw(t, "tables") {
			for range rapid.IntRange(1, 3).Draw(t, "changes") {
				app := rapid.SampledFrom([]cluster.AppName{"a", "b", "c"}).Draw(t, "app")
				set = set.With(app, drawRoutes(t, app, hosts))
			}
			set.Index++
			incremental.SetRoutes(set)
			full := newRouter(Config{Node: "n0"})
			full.SetRoutes(set)
			if got, want := describeTable(incremental, hosts), describeTable(full, hosts); !reflect.DeepEqual(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
	})
}

// drawRoutes returns routes for an app, or nil. Apps may claim the same host.
func drawRoutes(t *rapid.T, app cluster.AppName, hosts []string) *cluster.AppRoutes {
	var upstreams []cluster.Upstream
	for _, n := range rapid.SliceOfNDistinct(rapid.IntRange(0, 3), 0, 3, rapid.ID).Draw(t, "replicas") {
		upstreams = append(upstreams, cluster.Upstream{
			Allocation: cluster.AllocationID(fmt.Sprint(app, n)), Node: cluster.NodeID(fmt.Sprint("n", n%2)),
			Address: fmt.Sprint("10.0.0.1:", rapid.IntRange(1, 2).Draw(t, "port")), Restarting: n > 1,
		})
	}
	r := &cluster.AppRoutes{App: app}
	for _, host := range rapid.SliceOfNDistinct(rapid.SampledFrom(hosts), 0, 2, rapid.ID).Draw(t, "hosts") {
		r.Routes = append(r.Routes, cluster.Route{Host: cluster.Hostname(host), App: app, Upstreams: upstreams})
	}
	if len(r.Routes) == 0 {
		return nil
	}
	return r
}

// describeTable lists what the router serves for each host, and all that it keeps for its table.
func describeTable(r *Router, hosts []string) []string {
	lines := []string{fmt.Sprint(r.usage.allocations, r.usage.restarting, len(r.usage.hosts), len(r.usage.unlisted))}
	for _, host := range append(hosts, "other.test") {
		rt := r.table.Load().route(host)
		if rt == nil {
			continue
		}
		line := fmt.Sprint(host, rt.App, rt.Wakes)
		for _, u := range rt.pool.All() {
			held := u.Hold()
			line += fmt.Sprint(u.Allocation, u.Address, held)
			if held {
				u.Release()
			}
		}
		lines = append(lines, line)
	}
	for u := range r.replicas.All() {
		lines = append(lines, fmt.Sprint("replica ", u.Allocation, u.Address))
	}
	for app := range r.loads {
		lines = append(lines, "load "+string(app))
	}
	slices.Sort(lines)
	return lines
}
