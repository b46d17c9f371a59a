package router

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
	"paas/router/upstream"
)

// asleep is a route whose app has no replica until the first request.
func asleep(ups ...cluster.Upstream) cluster.Route {
	rt := routeTo("a.localhost", ups...)
	rt.Idle, rt.Wakes = len(ups) == 0, true
	return rt
}

// No request is lost, and the leader is notified immediately.
func TestRequestsWaitForASleepingApp(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, asleep()))
	<-r.Changed()
	if got := r.Status().Waiting; got != nil {
		t.Errorf("before any request: %v wait", got)
	}
	c := r.client(t)
	var answered atomic.Int64
	var all sync.WaitGroup
	for range 100 {
		all.Go(func() {
			resp, err := c.Post("https://a.localhost/", "text/plain", strings.NewReader("body"))
			if err != nil {
				t.Errorf("a request was lost: %v", err)
				return
			}
			if body := readAll(t, resp); resp.StatusCode != http.StatusOK || body != "awake" {
				t.Errorf("answer = %d %q", resp.StatusCode, body)
			}
			answered.Add(1)
		})
	}
	await.True(t, "the status to name the app", func() bool {
		<-r.Changed()
		return slices.Equal(r.Status().Waiting, []cluster.AppName{"app"})
	})
	await.True(t, "all requests to wait", func() bool { return r.Traffic()[0].InFlight == 100 })
	starting := asleep()
	starting.Idle = false
	r.SetTable(tableOf(2, starting))
	if n := answered.Load(); n != 0 {
		t.Errorf("%d requests were answered without a replica", n)
	}
	r.SetTable(tableOf(3, asleep(backend(t, "a-1", say("awake")))))
	all.Wait()
	if got := r.Status().Waiting; got != nil {
		t.Errorf("after all were answered: %v wait", got)
	}
}

// Without a leader no replica starts, and clients get an error page.
func TestWaitingEnds(t *testing.T) {
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Limits.Wake = 50 * time.Millisecond })
	r.SetTable(tableOf(1, asleep()))
	if status, body := get(t, r.client(t), "https://a.localhost/"); status != 503 ||
		!strings.Contains(body, "H-no-replica") || !strings.Contains(body, "scaled to zero") {
		t.Errorf("answer = %d %q", status, body)
	}
	if got := r.Status().Waiting; got != nil {
		t.Errorf("%v still wait", got)
	}
}

// TestRequestsOutliveTheReplicaThatTheyTried: its end is known before the connection fails,
// and another replica is on its way. While the replica is listed nothing is waited for.
func TestRequestsOutliveTheReplicaThatTheyTried(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, asleep(backend(t, "a-1", say("here")))))
	tried, err := r.choose(r.exchangeFor("a.localhost"), nil, (*route).any)
	if err != nil {
		t.Fatal(err)
	}
	defer tried.Release()
	if _, err := r.choose(r.exchangeFor("a.localhost"), []*upstream.Replica{tried}, (*route).any); !errors.Is(err, errNoReplica) {
		t.Errorf("while it is listed: %v", err)
	}
	r.SetTable(tableOf(2, asleep()))
	if _, err := r.choose(r.exchangeFor("a.localhost"), []*upstream.Replica{tried}, (*route).any); !errors.Is(err, errAsleep) {
		t.Errorf("once it is gone: %v", err)
	}
}
