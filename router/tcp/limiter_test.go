package tcp

import (
	"slices"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/await"
)

func TestEachAppLeavesConnectionsForTheNext(t *testing.T) {
	l := NewLimiter(16)
	var got []int
	for _, app := range []cluster.AppName{"a", "b", "c", "d", "e", "f"} {
		n := 0
		for l.Acquire(app) {
			n++
		}
		got = append(got, n)
	}
	if want := []int{8, 4, 2, 1, 1, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v connections, want %v", got, want)
	}
	l.Release("a")
	if l.Acquire("a") || !l.Acquire("f") {
		t.Error("a released connection did not go to the app that has none")
	}
}

func TestAllPortsShareOneLimit(t *testing.T) {
	b := newBench(t, 2)
	var routes []cluster.PortRoute
	add := func(app cluster.AppName) { // the bench connects to the newest port
		r := route("127.0.0.0/8", here)
		r.App, r.Public = app, 3000+len(routes)
		routes = append(routes, r)
		b.set(routes...)
	}
	add("a")
	first := b.reach("127.0.0.1", "here")
	add("a")
	b.reach("127.0.0.2", "")
	add("b")
	b.reach("127.0.0.3", "here")
	add("c")
	b.reach("127.0.0.4", "")
	b.wantEcho(first)
	await.True(t, "a free slot", func() bool { return greeting(b.open("127.0.0.4")) == "here" })
}
