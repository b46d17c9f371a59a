package server_test

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/await"
	"paas/internal/testutil/scale"
	"paas/server/servertest"
)

// BenchmarkHundredsOfHosts is what a server spends on many agents: PAAS_BENCH_HOSTS
// (300) of them, in this process and over real sessions, whose containers are healthy
// at once, run two replicas each. Figures contain what the agents' ends of
// the sessions cost.
func BenchmarkHundredsOfHosts(b *testing.B) {
	hosts := 300
	if n, err := strconv.Atoi(os.Getenv("PAAS_BENCH_HOSTS")); err == nil && n > 0 {
		hosts = n
	}
	for b.Loop() {
		h := servertest.NewHost(b)
		populate(h, hosts)
		h.CreateApp("shop")
		h.MustDeploy("shop", servertest.Procfile("web: ok\n"))
		spend := func(what string, do func()) {
			began, cpu := time.Now(), scale.CPUTime()
			do()
			b.ReportMetric(time.Since(began).Seconds(), what+"-s")
			b.ReportMetric((scale.CPUTime() - cpu).Seconds(), what+"-cpu-s")
		}
		spend("scale", func() { scaleTo(h, "shop", 2*hosts) })
		spend("update", func() {
			h.MustDeploy("shop", servertest.Procfile("web: ok 2\n"))
			allRun(h, "shop", 2*hosts)
		})
		cpu := scale.CPUTime()
		<-time.After(10 * time.Second)
		b.ReportMetric((scale.CPUTime()-cpu).Seconds()*10, "idle-cpu-%")
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		b.ReportMetric(float64(m.HeapAlloc)/1e6, "heap-MB")
		b.ReportMetric(0, "ns/op")
	}
}

// populate lets n agents join, in three zones, and waits until all are up.
func populate(h *servertest.Host, n int) {
	h.T.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	h.T.Cleanup(func() { cancel(); work.Wait() })
	for i := range n {
		zone := string("abc"[i%3])
		node, _, err := api.JoinCluster(h.T.Context(), servertest.Dial, h.JoinString(identity.RoleAgent), servertest.NewKey(h.T), api.JoinRequest{Role: identity.RoleAgent, Name: fmt.Sprintf("agent-%d", i), Zone: zone, Address: "10.9.8.7:7443", Apps: true,
			IPs: []netip.Addr{netip.MustParseAddr("10.9.8.7")}})
		if err != nil {
			h.T.Fatal(err)
		}
		a := servertest.NewStubAgent(h.T)
		a.Node, a.Zone = node, zone
		work.Go(func() { a.Serve(ctx, h.Server) })
	}
	eventually(h, "all are up", func() bool {
		up := 0
		for x := range h.Server.Store.State().Nodes() {
			if x.State == cluster.NodeUp {
				up++
			}
		}
		return up == n+1
	})
}

// scaleTo scales and waits until all replicas run.
func scaleTo(h *servertest.Host, app cluster.AppName, n int) {
	h.T.Helper()
	h.Scale(app, "web", n)
	allRun(h, app, n)
}

func allRun(h *servertest.Host, app cluster.AppName, n int) {
	h.T.Helper()
	eventually(h, fmt.Sprintf("%d replicas run", n), func() bool {
		well, st := 0, h.Server.Store.State()
		current, _ := st.App(app)
		for a := range st.AllocationsOf(app) {
			if a.Desired == cluster.DesiredRun && a.Observed.State == cluster.AllocationHealthy && a.Release == current.Current {
				well++
			}
		}
		return well == n
	})
}

// eventually is await for what takes long and must not be disturbed by looking.
func eventually(h *servertest.Host, what string, cond func() bool) {
	h.T.Helper()
	await.Within(h.T, what, 5*time.Minute, func() string {
		if cond() {
			return ""
		}
		return "the condition is still false"
	})
}
