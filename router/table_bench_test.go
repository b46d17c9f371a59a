package router

import (
	"fmt"
	"slices"
	"testing"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/routeset"
	"paas/internal/testutil/scale"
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

// BenchmarkChange measures how long a router needs for a table in which one replica was replaced.
func BenchmarkChange(b *testing.B) {
	for _, n := range []int{1000, 100_000} {
		b.Run(fmt.Sprint(n, " hosts"), func(b *testing.B) {
			r, _ := withHosts(b, n)
			set := r.table.Load().source
			b.ResetTimer()
			before := scale.CPUTime()
			for i := range b.N {
				app := *set.Of("app-0")
				app.Routes = slices.Clone(app.Routes)
				app.Routes[0].Upstreams = []cluster.Upstream{
					{Allocation: cluster.AllocationID(fmt.Sprint("new-", i)), Zone: "a", Address: "127.0.0.1:9"},
				}
				set = set.With(app.App, &app)
				r.SetRoutes(set)
			}
			b.ReportMetric(float64((scale.CPUTime()-before).Microseconds())/float64(b.N), "cpu-µs/change")
		})
	}
}

// BenchmarkScaleRouter measures the message that a router gets when one replica changes, and its work: decoding,
// installing and reporting its status. Saving the table is rate-limited instead; see savePause.
func BenchmarkScaleRouter(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		st, r := scale.InUse(size), newRouter(Config{Node: scale.NodeID(0), Zone: "a"})
		set := routeset.FromTable(st.Routes())
		encoder := mesh.NewSessionServer(mesh.SessionServerConfig{Logger: r.log}).NewEncoder(&mesh.Hello{Deltas: true})
		var decoder mesh.Decoder
		var message []byte
		send := func() {
			all, err := encoder.Encode(mesh.Desired{Routes: new(set)})
			if err != nil {
				b.Fatal(err)
			}
			message = all[0]
		}
		receive := func() {
			d, err := decoder.Decode(message)
			if err != nil {
				b.Fatal(err)
			}
			r.SetRoutes(*d.Routes)
			if r.Status().Index != set.Index {
				b.Fatal("the router has another index")
			}
		}
		send()
		receive()
		first := len(message)
		scale.MeasureAfter(b, func() {
			var app cluster.AppName
			st, app = scale.ChangeReplica(st, size)
			set = set.With(app, st.RoutesOf(app, nil))
			set.Index = st.Index()
			send()
		}, receive)
		b.ReportMetric(float64(len(message))/1e3, "KB/change")
		b.ReportMetric(float64(first)/1e6, "MB/table")
	})
}

// BenchmarkFind measures the part of a request that depends on the number of hosts: to find one's route, and a replica.
func BenchmarkFind(b *testing.B) {
	for _, n := range []int{1000, 100_000} {
		b.Run(fmt.Sprint(n, " hosts"), func(b *testing.B) {
			r, table := withHosts(b, n)
			for i := 0; b.Loop(); i += 7919 { // a prime: no host comes soon again
				u, err := r.choose(r.exchangeFor(string(table.Routes[i%len(table.Routes)].Host)), nil, (*route).any)
				if err != nil {
					b.Fatal(err)
				}
				u.Release()
			}
		})
	}
}
