package fleet

import (
	"fmt"
	"math"
	"reflect"
	"testing"
	"time"

	"paas/cluster"
	"paas/server/control/controltest"
)

func TestLoadsAreMeansOfAllHosts(t *testing.T) {
	st, l, at := controltest.LoadedState(t), NewLoads(), time.Unix(1000, 0)
	release, err := st.Release("blog", 1)
	if err != nil {
		t.Fatal(err)
	}
	process := release.Processes["web"]
	if got := l.ProcessLoad(st, "blog", "web", &process, at); got.Serving != 0 || !math.IsNaN(got.CPU) || l.AllRoutersReported(st, at) {
		t.Errorf("before any host was heard: %+v", got)
	}
	for range 40 {
		at = at.Add(time.Second)
		l.Record("h1", controltest.Usage("a-1", 400, 20), at)
		l.Record("h2", controltest.Usage("a-2", 200, 10), at)
	}
	got := l.ProcessLoad(st, "blog", "web", &process, at)
	if got.Serving != 2 || math.Abs(got.CPU-60) > 1 || math.Abs(got.Requests-30) > 1 || math.Abs(got.Memory-50) > 1 ||
		got.HostCPU != 50 || got.P95 != cluster.LatencyBound(10) {
		t.Errorf("load = %+v, want 60 %% of a processor, 30 requests/s, 50 %% of a limit, hosts at 50 %%", got)
	}
	for range 3 { // a sudden tenfold load
		at = at.Add(time.Second)
		l.Record("h1", controltest.Usage("a-1", 400, 200), at)
		l.Record("h2", controltest.Usage("a-2", 200, 100), at)
	}
	if got := l.ProcessLoad(st, "blog", "web", &process, at); math.Abs(got.Requests-300) > 1 || math.Abs(got.CPU-60) > 1 {
		t.Errorf("after a steep rise: %+v, want 300 requests/s and the same CPU", got)
	}
	for range 6 { // one router is silent, so its traffic is unknown
		at = at.Add(time.Second)
		l.Record("h1", controltest.Usage("a-1", 400, 20), at)
	}
	if got := l.ProcessLoad(st, "blog", "web", &process, at); l.AllRoutersReported(st, at) || got.Serving != 1 {
		t.Errorf("with a silent router: %+v", got)
	}
	l.Sweep(at.Add(time.Minute))
	if len(l.hosts)+len(l.replicas)+len(l.traffic) != 0 {
		t.Errorf("old measurements are kept: %+v", l)
	}
}

// Reports that are delayed or arrive in a burst do not inflate the load.
func TestLoadsOfSlowHosts(t *testing.T) {
	st, start := controltest.LoadedState(t), time.Unix(1000, 0)
	for name, stall := range map[string]func(l *Loads, at time.Time){
		"one measurement of 10 s": func(l *Loads, at time.Time) {
			u := controltest.Usage("a-1", 400, 200)
			u.For = 10 * time.Second
			l.Record("h1", u, at)
		},
		"ten messages at once": func(l *Loads, at time.Time) {
			for range 10 {
				l.Record("h1", controltest.Usage("a-1", 400, 20), at)
			}
		},
	} {
		l, at := NewLoads(), start
		for range 40 {
			at = at.Add(time.Second)
			l.Record("h1", controltest.Usage("a-1", 400, 20), at)
			l.Record("h2", controltest.Usage("a-2", 0, 0), at)
		}
		at = at.Add(10 * time.Second)
		l.Record("h2", controltest.Usage("a-2", 0, 0), at)
		stall(l, at)
		if got := l.ProcessLoad(st, "blog", "web", &cluster.Process{}, at); got.Requests > 21 || got.Requests < 10 ||
			math.Abs(got.CPU-40) > 1 {
			t.Errorf("%s: %+v, want 20 requests/s at most and 40 %% of a processor", name, got)
		}
	}
}

// Each of hundreds of routers may send requests to every app.
func TestLoadsDoNotGrowWithRouters(t *testing.T) {
	l, at := NewLoads(), time.Unix(1000, 0)
	for range 60 {
		for i := range 300 {
			at = at.Add(time.Second / 300)
			l.Record(cluster.NodeID(fmt.Sprint(i)), controltest.Usage("a-1", 0, 2), at)
		}
	}
	if n := l.traffic["blog"].n; n > int(stableWindow/trafficStep) {
		t.Errorf("%d sums are kept for one app", n)
	}
	for _, d := range []time.Duration{burstWindow, stableWindow} {
		if got, inFlight := l.traffic["blog"].rates(at.Sub(l.since), d); math.Abs(got-600) > 100 || math.Abs(inFlight-300) > 50 {
			t.Errorf("the last %v: %.0f requests/s and %.0f in flight, want 600 and 300", d, got, inFlight)
		}
	}
}

// The CPU that a release uses during startup does not count as load.
func TestLoadsOfARollout(t *testing.T) {
	st, l, at := controltest.LoadedState(t), NewLoads(), time.Unix(1000, 0)
	next := cluster.Allocation{ID: "a-3", App: "blog", Type: "web", Slot: 1, Attempt: 2, Release: 2, Node: "h1",
		Desired: cluster.DesiredRun, Observed: cluster.Observation{State: cluster.AllocationStarting}}
	check := func(when string, serving int, cpu float64) {
		t.Helper()
		d := st.Draft(st.Index() + 1)
		d.PutAllocation(next)
		if got := l.ProcessLoad(d.State(), "blog", "web", &cluster.Process{}, at); got.Serving != serving || math.Abs(got.CPU-cpu) > 1 {
			t.Errorf("%s: %+v, want %d replicas with %.0f %% of a processor", when, got, serving, cpu)
		}
	}
	seconds := func(n int, milli int64) {
		for range n {
			at = at.Add(time.Second)
			l.Record("h1", controltest.Usage("a-1", 100, 0), at)
			l.Record("h2", controltest.Usage("a-2", 100, 0), at)
			l.Record("h1", controltest.Usage("a-3", milli, 0), at)
		}
	}
	seconds(30, 1000)
	check("while it starts", 2, 20)
	next.Observed.State, next.HealthyAt = cluster.AllocationHealthy, at
	check("when it has just started", 2, 20)
	seconds(30, 100)
	check("later", 3, 30)
	next.HealthyAt = at.Add(time.Hour)
	check("after the clock was set back", 3, 30)
}

func TestUsageShowsOnlyVisibleApps(t *testing.T) {
	st, l, at := controltest.LoadedState(t), NewLoads(), time.Unix(1000, 0)
	l.Record("h1", controltest.Usage("a-1", 400, 20), at)
	l.Record("h2", controltest.Usage("a-2", 500, 10), at)
	all := l.usage(st, at, true, func(cluster.AppName) bool { return true })
	if len(all.Hosts) != 2 || all.Hosts[0].Replicas != 1 || len(all.Apps) != 1 || all.Apps[0].CPUMilli != 900 || all.Apps[0].Requests != 6 {
		t.Errorf("usage = %+v", all)
	}
	if len(all.Replicas) != 2 || all.Replicas[0].CPUMilli != 500 || all.Replicas[0].LimitBytes != 100<<20 {
		t.Errorf("replicas = %+v, want the busiest first", all.Replicas)
	}
	if got := l.usage(st, at, false, func(cluster.AppName) bool { return false }); len(got.Hosts)+len(got.Apps)+len(got.Replicas) != 0 {
		t.Errorf("somebody who may see nothing sees %+v", got)
	}
}

func TestBusyHostsStayBusyForAWhile(t *testing.T) {
	l, at := NewLoads(), time.Unix(1000, 0)
	for _, phase := range []struct {
		seconds int
		percent float64
		busy    bool
	}{{5, 100, false}, {40, 90, true}, {40, 80, true}, {40, 60, false}, {40, 80, false}} {
		for range phase.seconds {
			at = at.Add(time.Second)
			l.Record("h1", &cluster.Usage{For: time.Second, CPUPercent: phase.percent}, at)
		}
		if got := l.busyHosts()["h1"]; got != phase.busy {
			t.Errorf("after %d s at %v %%: busy is %v, want %v", phase.seconds, phase.percent, got, phase.busy)
		}
	}
}

func TestBusyHostsAreReplacedOnlyByAChange(t *testing.T) {
	l, at := NewLoads(), time.Unix(1000, 0)
	report := func(seconds int) map[cluster.NodeID]bool {
		for range seconds {
			at = at.Add(time.Second)
			l.Record("h1", &cluster.Usage{For: time.Second, MemoryPercent: 95}, at)
			l.Sweep(at)
		}
		return l.busyHosts()
	}
	early, busy, later := report(1), report(20), report(20)
	l.Sweep(at.Add(stableWindow))
	if len(early) != 0 || !busy["h1"] || len(l.busyHosts()) != 0 {
		t.Errorf("busy at first: %v, after 20 s: %v, after the last report: %v", early, busy, l.busyHosts())
	}
	if reflect.ValueOf(busy).Pointer() != reflect.ValueOf(later).Pointer() {
		t.Error("an unchanged set was replaced")
	}
}

func TestConnectionsThroughLinksWakeAnAppAndKeepItAwake(t *testing.T) {
	l, now := NewLoads(), time.Now()
	l.Record("a", &cluster.Usage{For: time.Second, Called: []cluster.AppName{"api"}}, now)
	select {
	case <-l.Held():
	default:
		t.Error("the autoscaler was not notified")
	}
	if c := l.Calls("api", now); !c.Waiting || l.Calls("blog", now).Waiting {
		t.Errorf("at once: %+v", c)
	}
	if c := l.Calls("api", now.Add(2*staleTime)); c.Waiting || !c.Last.Equal(now) {
		t.Errorf("later: %+v", c)
	}
}
