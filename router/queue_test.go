package router

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
	"paas/router/upstream"
)

// model is a replica in fake time that serves a fixed number of requests concurrently and queues the rest.
type model struct {
	workers chan struct{} // nil: all at once
	takes   func() time.Duration
	served  []arrival // guarded by the site's mu
}

// arrival records when a request reached a model.
type arrival struct {
	request int
	at      time.Time
}

// modelOf returns a model with the given concurrency and latency. 0 workers means no limit.
func modelOf(workers int, takes func() time.Duration) *model {
	m := &model{takes: takes}
	if workers > 0 {
		m.workers = make(chan struct{}, workers)
	}
	return m
}

func always(d time.Duration) func() time.Duration { return func() time.Duration { return d } }

func (m *model) work() {
	if m.workers != nil {
		m.workers <- struct{}{}
		defer func() { <-m.workers }()
	}
	time.Sleep(m.takes()) // fake time
}

// site is a router whose replicas are models, in a bubble of fake time.
type site struct {
	r        *Router
	mu       sync.Mutex // guards replicas
	replicas map[cluster.AllocationID]*model
	index    uint64
	visits   sync.WaitGroup
}

func newSite() *site {
	return &site{r: newRouter(Config{Zone: "a"}), replicas: map[cluster.AllocationID]*model{}}
}

// serve adds models to the route, and sets whether more replicas are starting.
func (s *site) serve(grows bool, more ...*model) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range more {
		s.replicas[cluster.AllocationID(fmt.Sprintf("a-%d", len(s.replicas)+1))] = m
	}
	var ups []cluster.Upstream
	for id := range s.replicas {
		ups = append(ups, cluster.Upstream{Allocation: id, Zone: "a"})
	}
	rt := routeTo("a.localhost", ups...)
	rt.Grows, rt.Wakes = grows, len(ups) == 0
	s.index++
	s.r.SetTable(tableOf(s.index, rt))
}

func (s *site) load() *appLoad { return s.r.table.Load().route("a.localhost").load }

// visit sends one request, and returns how long its response took to begin.
func (s *site) visit(ctx context.Context, n int) (time.Duration, error) {
	ex := &exchange{start: time.Now(), host: "a.localhost", load: s.load(), route: s.r.table.Load().route("a.localhost")}
	ex.load.n.Add(1)
	defer ex.finish(nil, nil)
	p := &progressTimer{limits: &s.r.limits}
	defer context.AfterFunc(ctx, func() { p.end(endedGone) })()
	u, err := s.r.find(ex, p, nil)
	if err != nil {
		return 0, cmp.Or(ctx.Err(), err)
	}
	ex.send(u)
	s.mu.Lock()
	m := s.replicas[u.Allocation]
	m.served = append(m.served, arrival{n, time.Now()})
	s.mu.Unlock()
	m.work()
	ex.heard()
	return ex.answered, nil
}

// offer sends rate requests per second for a time, and returns how long each took when all are answered.
func (s *site) offer(rate int, during time.Duration) func() []time.Duration {
	all := make([]time.Duration, int(during.Seconds()*float64(rate)))
	s.visits.Go(func() {
		for i := range all {
			s.visits.Go(func() { all[i], _ = s.visit(context.Background(), i) })
			time.Sleep(time.Second / time.Duration(rate)) // fake time
		}
	})
	return func() []time.Duration { s.visits.Wait(); return all }
}

// TestAStepOfLoadMovesToNewReplicas: ten times the load of a replica, and the others come late.
func TestAStepOfLoadMovesToNewReplicas(t *testing.T) {
	worst := func(told bool) (most time.Duration) {
		synctest.Test(t, func(t *testing.T) {
			s := newSite()
			worker := func() *model { return modelOf(4, always(100*time.Millisecond)) }
			s.serve(false, worker())
			_ = s.offer(18, 10*time.Second)()
			answers := s.offer(200, 40*time.Second)
			time.Sleep(3 * time.Second) // until the autoscaler has decided
			s.serve(told)
			time.Sleep(12 * time.Second) // until the first one serves
			for n := 2; n <= 10; n++ {
				s.serve(told && n < 10, worker())
				time.Sleep(time.Second)
			}
			most = slices.Max(answers())
		})
		return most
	}
	bound, free := worst(false), worst(true)
	t.Logf("the slowest answer takes %v, and %v when requests are bound to the first replica", free, bound)
	if bound < 30*time.Second {
		t.Errorf("the slowest answer takes %v without a line: the test shows nothing", bound)
	}
	if free > 20*time.Second {
		t.Errorf("the slowest answer takes %v, want at most 20 s", free)
	}
}

// TestNewReplicaTakesQueuedRequests: the same through sockets, with as many requests as an app may have.
func TestNewReplicaTakesQueuedRequests(t *testing.T) {
	const most = upstream.MinSlots + 20
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Limits.InFlight = most })
	arrived, release := make(chan struct{}, most), make(chan struct{})
	old := backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		arrived <- struct{}{}
		<-release
		_, _ = io.WriteString(w, "old")
	}))
	table := func(index uint64, ups ...cluster.Upstream) {
		rt := routeTo("a.localhost", ups...)
		rt.Grows = true
		r.SetTable(tableOf(index, rt))
	}
	table(1, old)
	c := r.client(t)
	answers := make(chan string, most)
	for i := range most {
		go func() {
			resp, err := c.Post("https://a.localhost/", "text/plain", http.NoBody)
			if err != nil {
				answers <- err.Error()
				return
			}
			answers <- readAll(t, resp)
		}()
		if i < upstream.MinSlots { // two requests that come at the same instant may both take the last slot
			await.True(t, "the replica to have a request", func() bool { return len(arrived) > i })
		}
	}
	await.True(t, "all requests to be there", func() bool { return r.Traffic()[0].InFlight == most && r.load("a-1") == upstream.MinSlots })
	if status, body := get(t, c, "https://a.localhost/"); status != 503 || !strings.Contains(body, "H-busy") {
		t.Errorf("one too many got %d %q, want 503 at once", status, body)
	}
	if got := r.Status().Waiting; got != nil {
		t.Errorf("%v asks for a replica although one serves", got)
	}
	table(2, old, backend(t, "a-2", say("new")))
	for range most - upstream.MinSlots {
		if got := <-answers; got != "new" {
			t.Errorf("a request that waited was answered %q", got)
		}
	}
	close(release)
	for range upstream.MinSlots {
		if got := <-answers; got != "old" {
			t.Errorf("a request that the first replica had was answered %q", got)
		}
	}
}

// While more replicas start, a replica without a queue gets all requests immediately.
func TestFastAppsAreNotQueued(t *testing.T) {
	var mu sync.Mutex
	var dice *rand.Rand
	draw := func(n int64) int64 {
		mu.Lock()
		defer mu.Unlock()
		return dice.Int64N(n)
	}
	random := func(from, to time.Duration) func() time.Duration {
		return func() time.Duration { return from + time.Duration(draw(int64(to-from))) }
	}
	mixed := func(slow, quick time.Duration) func() time.Duration {
		return func() time.Duration {
			if draw(4) == 0 {
				return quick
			}
			return slow
		}
	}
	for name, c := range map[string]struct {
		rate    int
		workers int
		takes   func() time.Duration
	}{
		"quick":                     {500, 0, random(time.Millisecond, 20*time.Millisecond)},
		"a processor":               {80, 1, always(10 * time.Millisecond)},
		"workers":                   {30, 4, always(100 * time.Millisecond)},
		"waits for something else":  {100, 0, always(3 * time.Second)},
		"is slow now and then":      {100, 0, random(time.Millisecond, 10*time.Second)},
		"long polls and their page": {100, 0, mixed(25*time.Second, 2*time.Millisecond)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dice = rand.New(rand.NewPCG(1, 2)) // each run has the same load
				s := newSite()
				s.serve(false, modelOf(c.workers, c.takes))
				usual := s.offer(c.rate, time.Minute)
				time.Sleep(30 * time.Second)
				s.serve(true)
				held := 0
				for range 3000 {
					time.Sleep(10 * time.Millisecond)
					held += int(s.load().queue.length.Load())
				}
				_ = usual()
				if held > 0 {
					t.Errorf("%d requests were seen to wait in the router", held)
				}
			})
		})
	}
}

// TestBurstsOnFastAppsAreHardlyDelayed: how many requests a replica takes at once is found out while they come.
func TestBurstsOnFastAppsAreHardlyDelayed(t *testing.T) {
	for name, c := range map[string]struct{ takes, most time.Duration }{
		"quick":     {20 * time.Millisecond, 40 * time.Millisecond},
		"100 ms":    {100 * time.Millisecond, 200 * time.Millisecond},
		"slow":      {time.Second, 2 * time.Second},
		"very slow": {5 * time.Second, 10 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite()
			s.serve(false, modelOf(0, always(c.takes)))
			_ = s.offer(20, 20*time.Second)()
			s.serve(true)
			most := slices.Max(s.offer(200, 20*time.Second)())
			t.Logf("%s: answers take %v at most", name, most)
			if most > c.most {
				t.Errorf("%s: an answer took %v, want at most %v", name, most, c.most)
			}
		})
	}
}

// No request reaches a replica before an older one. The test compares times, because goroutines that leave the queue
// in the same instant run in any order.
func TestFirstComeFirstServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite()
		slow := func() *model { return modelOf(1, always(time.Second)) }
		first, second := slow(), slow()
		s.serve(true, first)
		answers := s.offer(100, time.Second)
		time.Sleep(2 * time.Second)
		if n := s.load().queue.length.Load(); n < 90 {
			t.Errorf("%d requests wait in the router, want those that the replica has no slot for", n)
		}
		s.serve(true, second)
		added := time.Now()
		time.Sleep(10 * time.Second)
		s.serve(false)
		_ = answers()
		all := slices.Concat(first.served, second.served)
		if len(all) != 100 {
			t.Fatalf("%d requests were served, want 100", len(all))
		}
		slices.SortFunc(all, func(a, b arrival) int { return cmp.Compare(a.request, b.request) })
		for i, a := range all[1:] {
			if lead := all[i].at.Sub(a.at); lead > 0 {
				t.Errorf("request %d was served %v before request %d", a.request, lead, all[i].request)
			}
		}
		if idle := second.served[0].at.Sub(added); idle != 0 {
			t.Errorf("the new replica got its first request after %v, want immediately", idle)
		}
	})
}

// TestWaitingForMoreReplicasEnds: if none serves in time, requests go where they would have gone.
func TestWaitingForMoreReplicasEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite()
		s.serve(true, modelOf(0, always(time.Minute)))
		answers := s.offer(10, 2*time.Second)()
		for i, took := range answers {
			want := time.Minute
			if i >= upstream.MinSlots {
				want += s.r.limits.Slot
			}
			if took != want {
				t.Errorf("answer %d took %v, want %v", i, took, want)
			}
		}
		s.serve(true) // another table that brings no replica
		for _, took := range s.offer(10, 2*time.Second)() {
			if took != time.Minute {
				t.Errorf("an answer took %v although no replica has started for a minute", took)
			}
		}
	})
}

// TestEachRequestIsServedOnceOrLeaves: clients come and leave, replicas too, and no request is forgotten.
func TestEachRequestIsServedOnceOrLeaves(t *testing.T) {
	rapid.Check(t, func(drawn *rapid.T) {
		type request struct{ patience, pause, workers int }
		number := rapid.IntRange
		requests := rapid.SliceOfN(rapid.Custom(func(d *rapid.T) request {
			return request{number(0, 40).Draw(d, "patience"), number(0, 200).Draw(d, "pause"), number(-40, 4).Draw(d, "workers")}
		}), 1, 200).Draw(drawn, "requests")
		synctest.Test(t, func(t *testing.T) {
			s := newSite()
			s.serve(true)
			left := make([]error, len(requests))
			for i, x := range requests {
				ctx, cancel := context.WithCancel(context.Background())
				if x.patience < 20 {
					ctx, cancel = context.WithTimeout(ctx, time.Duration(x.patience)*time.Second/4)
				}
				s.visits.Go(func() {
					defer cancel()
					_, left[i] = s.visit(ctx, i)
				})
				if x.workers > 0 {
					s.serve(x.pause%4 > 0, modelOf(x.workers, always(time.Second)))
				}
				time.Sleep(time.Duration(x.pause) * time.Millisecond) // fake time
			}
			s.visits.Wait()
			times := make([]int, len(requests))
			for _, m := range s.replicas {
				for _, a := range m.served {
					times[a.request]++
				}
			}
			for i, err := range left {
				gone := errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errAsleep)
				if err != nil && !gone || gone == (times[i] > 0) || times[i] > 1 {
					drawn.Errorf("request %d was served %d times and ended with %v", i, times[i], err)
				}
			}
			if l := s.load(); l.queue.length.Load() != 0 || l.queue.entries.Len() != 0 || l.n.Load() != 0 {
				drawn.Errorf("%d requests still wait", l.queue.length.Load())
			}
		})
	})
}

func TestRequestsAvoidOrAwaitANodeThatRestarts(t *testing.T) {
	for name, c := range map[string]struct {
		nodes []cluster.NodeID // of the replicas; the first one restarts for 5 s
		wait  time.Duration
		on    cluster.AllocationID
	}{
		"another replica takes them":   {[]cluster.NodeID{"far", "other"}, 0, "a-1"},
		"the only replica is awaited":  {[]cluster.NodeID{"far"}, 5 * time.Second, "a-0"},
		"its own router still uses it": {[]cluster.NodeID{""}, 0, "a-0"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite()
			serve := func(restarting bool) {
				var ups []cluster.Upstream
				for i, node := range c.nodes {
					ups = append(ups, cluster.Upstream{Allocation: cluster.AllocationID(fmt.Sprint("a-", i)), Zone: "a",
						Node: cmp.Or(node, s.r.config.Node), Restarting: restarting && i == 0})
				}
				s.index++
				s.r.SetTable(tableOf(s.index, routeTo("a.localhost", ups...)))
			}
			serve(true)
			defer time.AfterFunc(5*time.Second, func() { serve(false) }).Stop()
			ex := &exchange{start: time.Now(), host: "a.localhost", load: s.load(), route: s.r.table.Load().route("a.localhost")}
			u, err := s.r.find(ex, &progressTimer{limits: &s.r.limits}, nil)
			if err != nil || u.Allocation != c.on || time.Since(ex.start) != c.wait {
				t.Errorf("%s: got %+v, %v after %v", name, u, err, time.Since(ex.start))
			}
		})
	}
}
