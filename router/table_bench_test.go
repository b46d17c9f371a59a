package router

import (
	"fmt"
	"slices"
	"testing"

	"paas/cluster"
	"paas/router/certs/certstest"
)

// manyHosts is a table with n hosts besides a.localhost, one app to each.
func manyHosts(n int, replica cluster.Upstream) *cluster.RouteTable {
	t := tableOf(1, routeTo("a.localhost", replica))
	for i := range n {
		t.Routes = append(t.Routes, cluster.Route{Host: cluster.Hostname(fmt.Sprintf("app-%d.localhost", i)),
			App: cluster.AppName(fmt.Sprintf("app-%d", i)), Internal: true,
			Upstreams: []cluster.Upstream{{Allocation: cluster.AllocationID(fmt.Sprintf("a-%d", i)), Zone: "a", Address: "127.0.0.1:9"}}})
	}
	return t
}

// withHosts returns a router that does not run, and its table.
func withHosts(b *testing.B, n int) (*Router, *cluster.RouteTable) {
	b.Helper()
	r, err := New(Config{HTTP: "127.0.0.1:0", HTTPS: "127.0.0.1:0", Node: "0123456789abcdef", Zone: "a", Dir: b.TempDir(),
		Certificates: certstest.NewStore(b)})
	if err != nil {
		b.Fatal(err)
	}
	table := manyHosts(n, cluster.Upstream{Allocation: "a", Address: "127.0.0.1:9"})
	r.SetTable(table)
	return r, table
}

// BenchmarkChange measures how long a router needs for a table in which one replica is another one.
func BenchmarkChange(b *testing.B) {
	for _, n := range []int{1000, 100_000} {
		b.Run(fmt.Sprint(n, " hosts"), func(b *testing.B) {
			r, table := withHosts(b, n)
			b.ResetTimer()
			before := cpuTime()
			for i := range b.N {
				next := *table
				next.Index, next.Routes = uint64(i+2), slices.Clone(table.Routes)
				next.Routes[1].Upstreams = []cluster.Upstream{{Allocation: cluster.AllocationID(fmt.Sprint("new-", i)), Zone: "a",
					Address: "127.0.0.1:9"}}
				r.SetTable(&next)
			}
			b.ReportMetric(float64((cpuTime()-before).Microseconds())/float64(b.N), "cpu-µs/change")
		})
	}
}

// BenchmarkFind measures the part of a request that depends on the number of hosts: to find one's route, and a replica.
func BenchmarkFind(b *testing.B) {
	for _, n := range []int{1000, 100_000} {
		b.Run(fmt.Sprint(n, " hosts"), func(b *testing.B) {
			r, table := withHosts(b, n)
			for i := 0; b.Loop(); i += 7919 { // a prime: no host comes soon again
				u, err := r.choose(string(table.Routes[i%len(table.Routes)].Host), nil, (*route).any)
				if err != nil {
					b.Fatal(err)
				}
				u.Release()
			}
		})
	}
}
