package router

import (
	"context"
	"errors"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// withCanary is a route whose last replica gets some percent of the requests.
func withCanary(percent int, ups ...cluster.Upstream) cluster.Route {
	rt := routeTo("a.localhost", ups...)
	rt.Canary = &cluster.RouteCanary{Release: 2, Percent: percent, Allocations: []cluster.AllocationID{ups[len(ups)-1].Allocation}}
	return rt
}

func answer(status int, text string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = w.Write([]byte(text))
	})
}

func TestACanaryGetsItsShareOfTheRequests(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	old, other, fresh := backend(t, "old", say("old")), backend(t, "other", say("old")), backend(t, "new", answer(500, "new"))
	r.SetTable(tableOf(1, withCanary(10, old, fresh)))
	c := r.client1(t)
	ask := func(n int) (fresh int) {
		for range n {
			if _, body := get(t, c, "https://a.localhost/"); body == "new" {
				fresh++
			}
		}
		return fresh
	}
	if got := ask(400); got < 38 || got > 42 {
		t.Errorf("with one other replica it got %d of 400 requests, want a tenth", got)
	}
	r.SetTable(tableOf(2, withCanary(10, old, other, fresh)))
	if got := ask(400); got < 38 || got > 42 {
		t.Errorf("with two others it got %d of 400 requests, want a tenth", got)
	}
	r.rest(t)
	seen := r.Canaries()
	if len(seen) != 1 || seen[0].App != "app" || seen[0].Release != 2 {
		t.Fatalf("the router tells of %+v", seen)
	}
	if n, o := seen[0].New, seen[0].Old; n.Requests+o.Requests != 800 || n.Failed != n.Requests || n.Requests < 76 ||
		n.Requests > 84 || o.Failed != 0 {
		t.Errorf("it counted %d of %d failed, and %d of %d", n.Failed, n.Requests, o.Failed, o.Requests)
	}
	r.SetTable(tableOf(3, withCanary(0, old, fresh)))
	if got := ask(50); got != 0 {
		t.Errorf("before it begins it got %d of 50 requests", got)
	}
	r.SetTable(tableOf(4, routeTo("a.localhost", old, fresh)))
	if got := ask(50); got == 0 || len(r.Canaries()) != 0 {
		t.Errorf("after its end it got %d of 50 requests, and the router tells of %d canaries", got, len(r.Canaries()))
	}
}

// Requests to a canary that refuses connections are retried, and count as its failures.
func TestNoRequestIsLostToACanary(t *testing.T) {
	deaf := cluster.Upstream{Allocation: "deaf", Node: "n1", Zone: "a"}
	r := start(t, certstest.NewStore(t), func(c *Config) {
		c.Dial = func(ctx context.Context, u cluster.Upstream) (net.Conn, error) {
			if u.Allocation == deaf.Allocation {
				return nil, errors.New("connection refused")
			}
			return new(net.Dialer).DialContext(ctx, "tcp", u.Address)
		}
	})
	old, fresh := backend(t, "old", say("old")), deaf
	r.SetTable(tableOf(1, withCanary(50, old, fresh)))
	c := r.client1(t)
	for range 50 {
		if status, body := get(t, c, "https://a.localhost/"); status != 200 || body != "old" {
			t.Fatalf("got %d %s", status, body)
		}
	}
	await.True(t, "all answers to be counted", func() bool { return r.Canaries()[0].Old.Requests == 50 })
	if seen := r.Canaries()[0]; seen.New.Failed == 0 || seen.New.Failed != seen.New.Requests || seen.Old.Requests != 50 ||
		seen.Old.Failed != 0 {
		t.Errorf("it counted %+v", seen)
	}
	r.SetTable(tableOf(2, withCanary(10, deaf, backend(t, "new", say("new")))))
	for range 20 {
		if status, body := get(t, c, "https://a.localhost/"); status != 200 || body != "new" {
			t.Fatalf("with the canary alone: %d %s", status, body)
		}
	}
}

// TestFirstResponsesOfACanaryAreNotTimed: a program that has just started is slow for a while.
func TestFirstResponsesOfACanaryAreNotTimed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &appLoad{}
		c := l.canaryLocked(&cluster.RouteCanary{Release: 2, Percent: 10}, time.Now())
		took := func() {
			ex := &exchange{start: time.Now(), status: 200, stats: &c.stats.new}
			time.Sleep(time.Second)
			ex.countForCanary()
		}
		for range 25 {
			took()
		}
		a := c.stats.new.Snapshot()
		if timed := a.Latencies[cluster.LatencyBucket(time.Second)]; a.Requests != 25 || timed != 5 {
			t.Errorf("%d of %d answers were timed, want 5 of 25", timed, a.Requests)
		}
		if again := l.canaryLocked(&cluster.RouteCanary{Release: 2, Percent: 10}, time.Now()); again.stats != c.stats {
			t.Error("a newer table begins to count anew")
		}
		if next := l.canaryLocked(&cluster.RouteCanary{Release: 3, Percent: 10}, time.Now()); next.stats == c.stats {
			t.Error("the next canary goes on with the counts of the last one")
		}
	})
}
