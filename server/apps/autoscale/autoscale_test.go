package autoscale

import (
	"math"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/server/control/controltest"
	"paas/server/fleet"
)

func TestAutoscalerFollowsLoad(t *testing.T) {
	st, l := controltest.LoadedState(t), fleet.NewLoads()
	a, at := New(nil, l, nil), time.Unix(1000, 0)
	silent := false
	decide := func(requests uint64) (want int) {
		at = at.Add(time.Second)
		l.Record("h1", controltest.Usage("a-1", 10, requests), at)
		if !silent {
			l.Record("h2", controltest.Usage("a-2", 10, 0), at)
		}
		want = 2
		for _, c := range a.decide(st, at) {
			want = c.Quantity
		}
		return want
	}
	if got := decide(0); got != 2 {
		t.Errorf("a new leader that heard one second scales to %d", got)
	}
	last := 0
	for range 3 {
		last = decide(60)
	}
	if last < 5 {
		t.Errorf("3 s after the load rose to 60 requests/s: %d replicas, want 5 at least", last)
	}
	silent = true
	for range 40 {
		last = decide(0)
	}
	if last != 2 {
		t.Errorf("while a router is silent: %d replicas, want the 2 that there are", last)
	}
	silent = false
	for range 40 {
		last = decide(0)
	}
	if last != 1 {
		t.Errorf("40 s after the load ended: %d replicas, want 1", last)
	}
}

// Under a new policy, manually started replicas stay until the load has been low for a full window.
func TestNewPolicyWaitsBeforeScalingDown(t *testing.T) {
	st, l, at := controltest.LoadedState(t), fleet.NewLoads(), time.Unix(1000, 0)
	a := New(nil, l, nil)
	policy := cluster.Autoscale{Min: 1, Max: 9, CPUPercent: 70, DownWindow: 10 * time.Second}
	seconds := func(n int) (changes int) {
		for range n {
			at = at.Add(time.Second)
			l.Record("h1", controltest.Usage("a-1", 10, 0), at)
			l.Record("h2", controltest.Usage("a-2", 10, 0), at)
			changes += len(a.decide(st, at))
		}
		return changes
	}
	adopt := func(by map[cluster.ProcessType]cluster.Autoscale) {
		app, err := st.App("blog")
		if err != nil {
			t.Fatal(err)
		}
		changed, d := *app, st.Draft(st.Index()+1)
		changed.Autoscale = by
		d.PutApp(changed)
		st = d.State()
	}
	adopt(nil)
	seconds(60) // this server has long been the leader
	adopt(map[cluster.ProcessType]cluster.Autoscale{"web": policy})
	if n := seconds(10); n != 0 {
		t.Errorf("%d changes within the policy's first window", n)
	}
	if seconds(1) != 1 {
		t.Error("idle replicas stay after the window")
	}
	if n := len(a.histories[scaledType{"blog", "web"}].advice); n != 1 {
		t.Errorf("%d pieces of the same advice are kept", n)
	}
}

// Only a request that a router holds wakes a sleeping app.
func TestQuietAppsSleep(t *testing.T) {
	st, l, at := controltest.LoadedState(t), fleet.NewLoads(), time.Unix(1000, 0)
	a := New(nil, l, nil)
	n := 2
	pass := func(requests uint64) int {
		d := st.Draft(st.Index() + 1)
		d.PutApp(cluster.App{Name: "blog", Current: 1, Formation: map[cluster.ProcessType]int{"web": n},
			Autoscale: map[cluster.ProcessType]cluster.Autoscale{"web": {Max: 9, CPUPercent: 70, Idle: 20 * time.Second}}})
		st, at = d.State(), at.Add(time.Second)
		u := controltest.Usage("a-1", 10, requests)
		if requests == 0 {
			u.Traffic = nil
		}
		l.Record("h1", u, at)
		l.Record("h2", &cluster.Usage{For: time.Second}, at)
		for _, c := range a.decide(st, at) {
			n = c.Quantity
		}
		return n
	}
	for range 30 {
		if got := pass(1); got != 2 {
			t.Fatalf("with a request each second: %d replicas", got)
		}
	}
	for s := range 25 {
		if got := pass(0); (got == 0) != (s >= 19) {
			t.Fatalf("%d s after the last request: %d replicas", s+1, got)
		}
	}
	l.RecordWaiting("h1", []cluster.AppName{"shop"}, at)
	if got := pass(3); got != 0 { // the last replica served these requests while it stopped
		t.Errorf("%d replicas without a request that waits", got)
	}
	l.RecordWaiting("h2", []cluster.AppName{"blog"}, at)
	if got := pass(0); got != 1 {
		t.Errorf("%d replicas for a request that waits", got)
	}
	l.RecordWaiting("h2", nil, at)
	for s := range 15 {
		if got := pass(0); got != 1 {
			t.Fatalf("%d s after it woke: %d replicas", s, got)
		}
	}
}

func TestQueryResultsExpire(t *testing.T) {
	key, at := scaledType{"blog", "worker"}, time.Unix(1000, 0)
	a := queryCache{all: map[scaledType]queryResult{key: {"jobs", 7, at}}}
	if got := a.get(key, "jobs", at.Add(2*queryEvery)); got != 7 {
		t.Errorf("after one that is missing: %v, want 7", got)
	}
	if got := a.get(key, "jobs", at.Add(maxResultAge)); !math.IsNaN(got) {
		t.Errorf("an old answer counts: %v", got)
	}
	if got := a.get(key, "other", at); !math.IsNaN(got) {
		t.Errorf("another query's answer counts: %v", got)
	}
}

// A policy may outlive its process type when a release removes the type.
func TestWhyNothingRuns(t *testing.T) {
	st := controltest.LoadedState(t)
	found, err := st.App("blog")
	if err != nil {
		t.Fatal(err)
	}
	a, app := New(nil, fleet.NewLoads(), nil), *found
	if got := a.info(st, &app, "worker").Why; !strings.Contains(got, "v1 has no such process type") {
		t.Errorf("a type that is gone: %q", got)
	}
	app.Current = 0
	if got := a.info(st, &app, "web").Why; got != "the app has not been deployed yet" {
		t.Errorf("before the first release: %q", got)
	}
}
