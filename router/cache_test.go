package router

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/scale"
	"paas/router/cache"
	"paas/router/certs/certstest"
	"paas/router/wire"
)

// cachedApp is an app whose responses include its request count.
type cachedApp struct {
	*running
	asked  atomic.Int64
	answer atomic.Pointer[http.HandlerFunc]
	up     cluster.Upstream
}

// startCached runs a router with one replica of release 1, which has already sent a cacheable response.
func startCached(t *testing.T, change func(*Config), h http.HandlerFunc) *cachedApp {
	t.Helper()
	a := &cachedApp{running: start(t, certstest.NewStore(t), change)}
	a.answer.Store(&h)
	a.up = backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/first" {
			w.Header().Set("Cache-Control", "s-maxage=60")
			return
		}
		a.asked.Add(1)
		(*a.answer.Load())(w, r)
	}))
	a.up.Edition = 1
	a.SetTable(tableOf(1, cachedRoute("a.localhost", a.up)))
	get(t, a.client(t), "https://a.localhost/first")
	a.rest(t)
	return a
}

// cachedRoute is routeTo for an app that has turned the cache on.
func cachedRoute(host string, ups ...cluster.Upstream) cluster.Route {
	rt := routeTo(host, ups...)
	rt.Traffic = &cluster.TrafficRules{Cached: true}
	return rt
}

// ask sends a GET with fields, "Name: value" each.
func (a *cachedApp) ask(t testing.TB, c *http.Client, path string, fields ...string) (*http.Response, string) {
	t.Helper()
	return a.send(t, c, "GET", path, fields...)
}

func (a *cachedApp) send(t testing.TB, c *http.Client, method, path string, fields ...string) (*http.Response, string) {
	t.Helper()
	req, err := http.NewRequest(method, "https://a.localhost"+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range fields {
		if name, value, ok := strings.Cut(f, ": "); ok {
			req.Header.Set(name, value)
		}
	}
	resp, err := c.Do(req)
	if err != nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}
	return resp, readAll(t, resp)
}

// counting responds with the app's request count.
func (a *cachedApp) counting(fields ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for _, f := range fields {
			name, value, _ := strings.Cut(f, ": ")
			w.Header().Add(name, value)
		}
		fmt.Fprintf(w, "%d", a.asked.Load())
	}
}

func (a *cachedApp) set(h http.HandlerFunc) { a.answer.Store(&h); a.asked.Store(0) }

func TestCacheStoresOnlySharedResponses(t *testing.T) {
	a := startCached(t, nil, nil)
	clients := map[string]*http.Client{"HTTP/1": a.client1(t), "HTTP/2": a.client(t)}
	for i, tt := range []struct {
		answer, request string
		shared          bool
	}{
		{"Cache-Control: s-maxage=60", "", true},
		{"Cache-Control: public, max-age=60", "", true},
		{"Cache-Control: PUBLIC,MAX-AGE=60", "", true},
		{"Paas-Cache-Control: max-age=60", "", true},
		{"Cache-Control: max-age=60", "", false},
		{"Cache-Control: public", "", false},
		{"Cache-Control: public, max-age=0", "", false},
		{"Cache-Control: public, max-age=60, private", "", false},
		{"Cache-Control: s-maxage=60, no-store", "", false},
		{"Cache-Control: s-maxage=60, no-cache", "", false},
		{"Cache-Control: s-maxage=60\nSet-Cookie: a=b", "", false},
		{"Cache-Control: s-maxage=60\nVary: *", "", false},
		{"Cache-Control: s-maxage=60\nVary: Cookie", "Cookie: a=b", false},
		{"Cache-Control: s-maxage=60", "Cookie: a=b", false},
		{"Cache-Control: public, s-maxage=60", "Cookie: a=b", true},
		{"Cache-Control: s-maxage=60", "Authorization: Basic x", false},
		{"Cache-Control: public, s-maxage=60", "Authorization: Basic x", true},
		{"Cache-Control: s-maxage=60", "Cache-Control: no-store", false},
		{"Cache-Control: s-maxage=60", "X-Original-URL: /other", false},
		{"Cache-Control: s-maxage=60", "X_Original_URL: /other", false},
		{"Cache-Control: s-maxage=60\nPaas-Cache-Control: private", "", false},
		{"", "", false},
	} {
		for proto, c := range clients {
			path := fmt.Sprintf("/%d/%s", i, proto[5:])
			a.set(a.counting(strings.Split(tt.answer, "\n")...))
			_, first := a.ask(t, c, path, tt.request)
			resp, second := a.ask(t, c, path, tt.request)
			if shared := second == first; shared != tt.shared || first != "1" {
				t.Errorf("%s: %q, asked with %q: first %s, then %s (%s); shared must be %v", proto, tt.answer, tt.request, first,
					second, resp.Header.Get("Cache-Status"), tt.shared)
			}
			if resp.Header.Get("Paas-Cache-Control") != "" && tt.shared {
				t.Errorf("%s: %q: clients see the field for the router", proto, tt.answer)
			}
		}
	}
}

// TestCacheDoesNotBypassLogins uses an app that responds like Next.js does for a prerendered page behind a middleware.
func TestCacheDoesNotBypassLogins(t *testing.T) {
	a := startCached(t, nil, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Cookie") == "" && r.Header.Get("X-Api-Key") == "" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		w.Header().Set("Cache-Control", "s-maxage=31536000")
	})
	c := a.client(t)
	stranger := func(path string) int {
		resp, _ := a.ask(t, c, path)
		return resp.StatusCode
	}
	a.ask(t, c, "/cookie", "Cookie: session=1")
	if got := stranger("/cookie"); got != http.StatusUnauthorized {
		t.Errorf("with the cache on, a stranger gets %d after a member's request", got)
	}
	a.ask(t, c, "/key", "X-Api-Key: 1")
	if got := stranger("/key"); got != http.StatusOK {
		t.Fatalf("with the cache on, a response to a request without a cookie was not stored: %d", got)
	}
	a.SetTable(tableOf(2, routeTo("a.localhost", a.up)))
	a.ask(t, c, "/key", "X-Api-Key: 1")
	if got := stranger("/key"); got != http.StatusUnauthorized || a.cache.store.Sizes()["app"].Entries > 0 {
		t.Errorf("back at the default, a stranger gets %d, and the cache holds %v", got, a.cache.store.Sizes())
	}
}

func TestCacheByDefault(t *testing.T) {
	a := startCached(t, nil, nil)
	c := a.client(t)
	for i, tt := range []struct {
		header         string
		static, stored bool
	}{
		{"Cache-Control: public, max-age=60, immutable", false, true},
		{"Cache-Control: max-age=60, immutable", false, false},
		{"Cache-Control: public, max-age=60", false, false},
		{"Paas-Cache-Control: public, max-age=60", false, false}, // a login proxy in front of a static site
		{"Paas-Cache-Control: public, max-age=60", true, true},
	} {
		rt := routeTo("a.localhost", a.up)
		rt.Static = tt.static
		a.SetTable(tableOf(uint64(2+i), rt))
		a.set(a.counting(tt.header))
		a.ask(t, c, fmt.Sprint("/", i), "Cookie: a=b")
		if _, body := a.ask(t, c, fmt.Sprint("/", i)); (body == "1") != tt.stored {
			t.Errorf("%q, static %v: stored must be %v", tt.header, tt.static, tt.stored)
		}
	}
}

func TestCacheReportsItsStatus(t *testing.T) {
	a := startCached(t, nil, nil)
	a.set(a.counting("Cache-Control: s-maxage=60", "Date: "+time.Now().Add(-20*time.Second).UTC().Format(http.TimeFormat)))
	c := a.client(t)
	resp, _ := a.ask(t, c, "/")
	if got := resp.Header.Get("Cache-Status"); got != statusStored {
		t.Errorf("first: %q", got)
	}
	resp, _ = a.ask(t, c, "/")
	if got := resp.Header.Get("Cache-Status"); !strings.HasPrefix(got, "paas; hit; ttl=") ||
		resp.Header.Get("Age") == "" || resp.Header.Get("Date") == "" {
		t.Errorf("second: %q, %v", got, resp.Header)
	}
	resp, _ = a.ask(t, c, "/", "Cache-Control: no-cache")
	if got := resp.Header.Get("Cache-Status"); got != statusRequested || a.asked.Load() != 2 {
		t.Errorf("no-cache: %q, asked %d times", got, a.asked.Load())
	}
	a.rest(t)
	lines := fmt.Sprint(a.Requests())
	for _, want := range []string{"cache hit", "cache miss"} {
		if !strings.Contains(lines, want) {
			t.Errorf("the request log does not say %q: %s", want, lines)
		}
	}
	if sent := a.Traffic()[0]; sent.Requests != 3 { // the first one of startCached, and two
		t.Errorf("traffic %+v", sent)
	}
}

// A cached response is reachable exactly as long as its release serves.
func TestCacheFollowsReleases(t *testing.T) {
	a := startCached(t, nil, nil)
	a.set(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "s-maxage=600")
		_, _ = io.WriteString(w, "old")
	})
	next := backend(t, "a-2", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "s-maxage=600")
		_, _ = io.WriteString(w, "new")
	}))
	next.Edition = 2
	c := a.client(t)
	seen := func(n int) map[string]int {
		all := map[string]int{}
		for range n {
			_, body := a.ask(t, c, "/")
			all[body]++
		}
		return all
	}
	if got := seen(5); got["old"] != 5 {
		t.Errorf("before: %v", got)
	}
	a.SetTable(tableOf(2, cachedRoute("a.localhost", a.up, next)))
	if got := seen(200); got["old"] < 50 || got["new"] < 50 {
		t.Errorf("both serve, and are seen as %v", got)
	}
	canary := withCanary(10, a.up, next)
	canary.Traffic = &cluster.TrafficRules{Cached: true}
	a.SetTable(tableOf(3, canary))
	if got := seen(400); got["new"] < 30 || got["new"] > 50 {
		t.Errorf("a canary with a tenth of the requests is seen as %v", got)
	}
	a.SetTable(tableOf(4, cachedRoute("a.localhost", next)))
	if got := seen(50); got["new"] != 50 {
		t.Errorf("after: %v", got)
	}
	uncached := cachedRoute("a.localhost", a.up)
	uncached.Traffic = &cluster.TrafficRules{Uncached: true}
	a.SetTable(tableOf(5, uncached))
	before := a.asked.Load()
	seen(5)
	if a.asked.Load() != before+5 {
		t.Errorf("without a cache the app was asked %d times for 5 requests", a.asked.Load()-before)
	}
	other := cachedRoute("a.localhost", a.up)
	other.App, other.Upstreams[0].Edition = "other", 2
	a.SetTable(tableOf(6, other))
	if got := seen(5); got["old"] != 5 {
		t.Errorf("the host moved to another app: %v", got)
	}
	if got := a.cache.store.Sizes(); got["app"].Entries != 0 {
		t.Errorf("an app without hosts has %v", got)
	}
}

// TestCacheServesSleepingApps, and not for those that were switched off.
func TestCacheServesSleepingApps(t *testing.T) {
	a := startCached(t, func(c *Config) { c.Limits.Wake = 50 * time.Millisecond }, nil)
	a.set(a.counting("Cache-Control: s-maxage=60"))
	c := a.client(t)
	a.ask(t, c, "/")
	asleep := cachedRoute("a.localhost")
	asleep.Edition, asleep.Idle, asleep.Wakes = 1, true, true
	a.SetTable(tableOf(2, asleep))
	if resp, body := a.ask(t, c, "/"); resp.StatusCode != 200 || body != "1" || len(a.Status().Waiting) > 0 {
		t.Errorf("asleep: %d %s, wakes %v", resp.StatusCode, body, a.Status().Waiting)
	}
	asleep.Wakes = false
	a.SetTable(tableOf(3, asleep))
	if resp, _ := a.ask(t, c, "/"); resp.StatusCode != 503 {
		t.Errorf("switched off: %d", resp.StatusCode)
	}
}

func TestCacheCollapsesRequests(t *testing.T) {
	var asked atomic.Int64
	app := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/first" {
			asked.Add(1)
			time.Sleep(newKeyWait / 2) // fake time
		}
		w.Header().Set("Cache-Control", "s-maxage=60")
		_, _ = io.WriteString(w, "page")
	})
	inBubble(t, app, func(t *testing.T, b *bubble) {
		b.r.SetTable(tableOf(2, cachedRoute("a.localhost", cluster.Upstream{Allocation: "a-1", Zone: "a", Edition: 1})))
		c := b.client(t, "h2")
		get(t, c, "https://a.localhost/first")
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() {
				if _, body := get(t, c, "https://a.localhost/"); body != "page" {
					t.Errorf("got %q", body)
				}
			})
		}
		synctest.Wait()
		if n := b.r.Traffic()[0].InFlight; n != 50 {
			t.Errorf("%d requests wait, want 50", n)
		}
		all.Wait()
		if n := asked.Load(); n != 1 {
			t.Errorf("the replica was asked %d times", n)
		}
	})
}

// Requests for the same missing response wait for the first one. They go to a replica themselves if that response is
// slow or private.
func TestCacheReleasesWaitingRequests(t *testing.T) {
	t.Parallel()
	a := startCached(t, nil, nil)
	release := make(chan struct{})
	a.set(func(w http.ResponseWriter, r *http.Request) {
		if a.asked.Load() < 20 {
			<-release
		}
	})
	defer func() {
		select {
		case <-release:
		default:
			close(release)
		}
	}()
	c := a.client(t)
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() { a.ask(t, c, "/") })
	}
	await.True(t, "all to reach the replica", func() bool { return a.asked.Load() == 20 })
	close(release)
	all.Wait()
}

// The requesting client leaves in the middle of the response.
func TestCacheFillsWithoutItsClient(t *testing.T) {
	t.Parallel()
	a := startCached(t, nil, nil)
	release := make(chan struct{})
	half := strings.Repeat("x", 20000)
	for _, proto := range []string{"HTTP/1", "HTTP/2"} {
		release = make(chan struct{})
		a.set(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Cache-Control", "s-maxage=60")
			w.Header().Set("Content-Length", fmt.Sprint(2*len(half)))
			_, _ = io.WriteString(w, half)
			_ = http.NewResponseController(w).Flush()
			<-release
			_, _ = io.WriteString(w, half)
		})
		c := a.client(t)
		if proto == "HTTP/1" {
			c = a.client1(t)
		}
		ctx, leave := context.WithCancel(t.Context())
		req, _ := http.NewRequestWithContext(ctx, "GET", "https://a.localhost/"+proto, nil)
		resp := roundTrip(t, c, req)
		_, _ = io.ReadFull(resp.Body, make([]byte, 100))
		leave()
		_ = resp.Body.Close()
		await.True(t, "the client to be gone", func() bool { return a.Traffic()[0].InFlight == 0 })
		close(release)
		a.rest(t)
		if _, body := a.ask(t, a.client(t), "/"+proto); body != half+half || a.asked.Load() != 1 {
			t.Errorf("%s: %d bytes, asked %d times", proto, len(body), a.asked.Load())
		}
	}
}

func TestCacheServesConditionalAndRangeRequests(t *testing.T) {
	a := startCached(t, nil, nil)
	changed := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	a.set(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "s-maxage=60")
		w.Header().Set("Etag", `"one"`)
		http.ServeContent(w, r, "x.bin", changed, strings.NewReader("0123456789"))
	})
	for proto, c := range map[string]*http.Client{"HTTP/1": a.client1(t), "HTTP/2": a.client(t)} {
		path := "/" + proto
		a.asked.Store(0)
		if resp, _ := a.ask(t, c, path, `If-None-Match: "one"`); resp.StatusCode != 304 {
			t.Errorf("%s: a missing entry is asked for by who has it: %d", proto, resp.StatusCode)
		}
		for _, tt := range []struct {
			method, field string
			want          string
		}{
			{"GET", "", "200 10 0123456789"},
			{"HEAD", "", "200 10 "},
			{"GET", `If-None-Match: W/"one", "two"`, "304 0 "},
			{"GET", `If-None-Match: "two"`, "200 10 0123456789"},
			{"GET", "If-Modified-Since: " + changed.Format(http.TimeFormat), "304 0 "},
			{"GET", "If-Modified-Since: " + changed.Add(-time.Hour).Format(http.TimeFormat), "200 10 0123456789"},
			{"GET", "Range: bytes=2-4", "206 3 234"},
			{"GET", "Range: bytes=7-", "206 3 789"},
			{"GET", "Range: bytes=-2", "206 2 89"},
			{"GET", "Range: bytes=0-99999999999999999999", "206 10 0123456789"},
			{"GET", "Range: bytes=10-", "416 0 "},
			{"GET", "Range: bytes=0-1,4-5", "200 10 0123456789"},
			{"GET", "Range: lines=1-2", "200 10 0123456789"},
		} {
			resp, body := a.send(t, c, tt.method, path, tt.field)
			if got := fmt.Sprint(resp.StatusCode, " ", resp.ContentLength, " ", body); got != tt.want {
				t.Errorf("%s %s %s: %s, want %s", proto, tt.method, tt.field, got, tt.want)
			}
		}
		if n := a.asked.Load(); n != 1 {
			t.Errorf("%s: the replica was asked %d times", proto, n)
		}
	}
}

func TestCacheRevalidates(t *testing.T) {
	a := startCached(t, nil, nil)
	var unchanged atomic.Int64
	a.set(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "s-maxage=60")
		w.Header().Set("Etag", `"one"`)
		if r.Header.Get("If-None-Match") == `"one"` {
			unchanged.Add(1)
			w.WriteHeader(304)
			return
		}
		_, _ = io.WriteString(w, "page")
	})
	c := a.client(t)
	a.ask(t, c, "/")
	resp, body := a.ask(t, c, "/", "Cache-Control: no-cache", `If-None-Match: "other"`)
	if body != "page" || unchanged.Load() != 1 || resp.Header.Get("Cache-Status") != statusRenewed {
		t.Errorf("%s, %d confirmed, %v", body, unchanged.Load(), resp.Header)
	}
}

func TestCacheServesStaleResponses(t *testing.T) {
	a := startCached(t, nil, nil)
	old := "Date: " + time.Now().Add(-30*time.Second).UTC().Format(http.TimeFormat)
	a.set(a.counting("Cache-Control: s-maxage=10, stale-while-revalidate=60", old))
	c := a.client(t)
	a.ask(t, c, "/")
	a.set(a.counting("Cache-Control: s-maxage=60"))
	a.asked.Store(5)
	if resp, body := a.ask(t, c, "/"); body != "1" || !strings.Contains(resp.Header.Get("Cache-Status"), "ttl=-") {
		t.Errorf("while the app is asked: %s %v", body, resp.Header)
	}
	await.True(t, "the new answer", func() bool { _, body := a.ask(t, c, "/"); return body == "6" })

	a.set(a.counting("Cache-Control: public, max-age=60, stale-if-error=60", old))
	a.ask(t, c, "/errors")
	a.set(func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(500) })
	if resp, body := a.ask(t, c, "/errors", "Cache-Control: no-cache"); resp.StatusCode != 200 || body != "1" || a.asked.Load() != 1 {
		t.Errorf("after an error: %d %s, asked %d times", resp.StatusCode, body, a.asked.Load())
	}
}

func TestCacheInvalidatesAfterUnsafeRequests(t *testing.T) {
	a := startCached(t, nil, nil)
	a.set(a.counting("Cache-Control: s-maxage=60"))
	c := a.client(t)
	a.ask(t, c, "/")
	a.send(t, c, "POST", "/")
	if _, body := a.ask(t, c, "/"); body != "3" {
		t.Errorf("after a POST: %s", body)
	}
}

// TestCachePassesLargeResponses: whole, known to be large or not.
func TestCachePassesLargeResponses(t *testing.T) {
	a := startCached(t, nil, nil)
	part := strings.Repeat("0123456789abcdef", 1<<12)
	for _, proto := range []string{"HTTP/1", "HTTP/2"} {
		for _, known := range []bool{true, false} {
			a.set(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Cache-Control", "s-maxage=60")
				if known {
					w.Header().Set("Content-Length", fmt.Sprint(64*len(part)))
				}
				for range 64 {
					_, _ = io.WriteString(w, part)
				}
			})
			c := a.client(t)
			if proto == "HTTP/1" {
				c = a.client1(t)
			}
			for range 2 {
				if _, body := a.ask(t, c, fmt.Sprintf("/%s/%v", proto, known)); body != strings.Repeat(part, 64) {
					t.Errorf("%s, length known %v: %d bytes", proto, known, len(body))
				}
			}
			if n := a.asked.Load(); n != 2 {
				t.Errorf("%s, length known %v: asked %d times", proto, known, n)
			}
		}
	}
}

// Text is compressed once, for the clients that accept it.
func TestCacheCompressesOnce(t *testing.T) {
	a := startCached(t, nil, nil)
	text := strings.Repeat("all work and no play ", 200)
	a.set(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "s-maxage=60")
		w.Header().Set("Content-Type", "text/plain")
		_, _ = io.WriteString(w, text)
	})
	c := a.client(t)
	for range 3 {
		resp := getResponse(t, c, "https://a.localhost/")
		if body := readAll(t, resp); body != text || !resp.Uncompressed || resp.Header.Get("Vary") != "Accept-Encoding" {
			t.Errorf("%d bytes, %v", len(body), resp.Header)
		}
		a.rest(t)
		plain, body := a.ask(t, c, "/", "Accept-Encoding: identity")
		if body != text || plain.Header.Get("Content-Encoding") != "" || plain.Header.Get("Vary") != "Accept-Encoding" {
			t.Errorf("plain: %d bytes, %v", len(body), plain.Header)
		}
	}
	if a.asked.Load() != 1 {
		t.Errorf("asked %d times", a.asked.Load())
	}
}

// The next router responds without a replica.
func TestCacheSurvivesRestarts(t *testing.T) {
	dir := t.TempDir()
	keep := func(c *Config) { c.Dir, c.CacheDiskBytes = dir, 1<<20 }
	a := startCached(t, keep, nil)
	a.set(a.counting("Cache-Control: s-maxage=600"))
	a.ask(t, a.client(t), "/")
	await.True(t, "the file", func() bool { return a.cache.disk.Files() == 1 })
	if err := a.stop(); err != nil {
		t.Fatal(err)
	}
	next := &cachedApp{running: start(t, a.store, keep)}
	await.True(t, "the files to be found", func() bool {
		return next.cache.disk.Files() == 1 && next.table.Load().route("a.localhost").load.cached.cacheable.Load()
	})
	if resp, body := next.ask(t, next.client(t), "/"); body != "1" ||
		!strings.Contains(resp.Header.Get("Cache-Status"), "hit") || a.asked.Load() != 1 {
		t.Errorf("after a restart: %s %v, asked %d times", body, resp.Header, a.asked.Load())
	}
}

// BenchmarkCached is like BenchmarkProxy, for cache hits.
func BenchmarkCached(b *testing.B) {
	for _, proto := range []string{"HTTP1", "HTTP2"} {
		b.Run(proto, func(b *testing.B) {
			replica, do := child(b)
			replica.Edition = 1
			r := start(b, certstest.NewStore(b), nil)
			r.SetTable(tableOf(1, cachedRoute("a.localhost", replica)))
			head := "GET / HTTP/1.1\r\nHost: a.localhost\r\n\r\n"
			asked := cache.ReadRequest([]byte(head))
			e := cache.NewEntry(&wire.Head{Status: 200, Line: []byte("200 OK"),
				Fields: []wire.Field{{Name: []byte("Cache-Control"), Value: []byte("s-maxage=3600")}}},
				&asked, cache.Freshness{Born: time.Now(), Fresh: time.Hour}, "Fri, 02 Jan 2026 03:04:05 GMT")
			e.Complete(make([]byte, 1000))
			r.cache.store.Put(cache.Scope{App: "app", Edition: 1, Policy: cache.Shared}, "https://a.localhost/", e)
			r.loads["app"].cached.cacheable.Store(true)
			run := func(n int) {
				do(childJob{Address: r.HTTPSAddr().String(), CA: r.store.CertificatePEM(), Requests: n, HTTP2: proto == "HTTP2"})
			}
			run(200) // connections, certificate
			before := scale.CPUTime()
			b.ResetTimer()
			run(b.N)
			b.ReportMetric(float64((scale.CPUTime()-before).Microseconds())/float64(b.N), "cpu-µs/req")
			if n := r.loads["app"].requests.Load(); n > 0 {
				b.Fatalf("%d requests went to the replica", n)
			}
		})
	}
}

func TestPurgeForgetsPaths(t *testing.T) {
	a := startCached(t, nil, nil)
	a.set(a.counting("Cache-Control: s-maxage=600"))
	c := a.client(t)
	for _, path := range []string{"/a", "/a?q", "/b"} {
		a.ask(t, c, path)
	}
	if n, _ := a.Purge("app", []string{"/"}); n != 0 {
		t.Errorf("%d answers went with a path that none has", n)
	}
	if n, _ := a.Purge("app", []string{"/a"}); n != 2 {
		t.Errorf("%d answers went, want /a and /a?q", n)
	}
	for path, want := range map[string]bool{"/a": false, "/a?q": false, "/b": true} {
		if resp, _ := a.ask(t, c, path); strings.Contains(resp.Header.Get("Cache-Status"), "hit") != want {
			t.Errorf("%s: %s", path, resp.Header.Get("Cache-Status"))
		}
	}
	if got := a.Cache(); len(got) != 1 || got[0].App != "app" || got[0].Entries != 4 || got[0].Hits != 1 || got[0].Kept != 6 {
		t.Errorf("the cache says %+v", got)
	}
	a.Purge("app", nil)
	if got := a.Cache(); got[0].Entries != 0 || got[0].Bytes != 0 {
		t.Errorf("after a purge of all: %+v", got)
	}
}

// A response that began before a purge is not stored after it.
func TestPurgeCoversResponsesInFlight(t *testing.T) {
	a := startCached(t, nil, nil)
	begun, release := make(chan struct{}), make(chan struct{})
	a.set(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "s-maxage=600")
		close(begun)
		<-release
	})
	c := a.client(t)
	done := make(chan struct{})
	go func() { defer close(done); a.ask(t, c, "/") }()
	<-begun
	a.Purge("app", []string{"/"})
	close(release)
	<-done
	a.set(a.counting("Cache-Control: s-maxage=600"))
	if _, body := a.ask(t, c, "/"); body != "1" {
		t.Errorf("an answer from before the purge is served: %q", body)
	}
}
