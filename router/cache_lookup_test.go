package router

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

func TestCacheSeparatesVariantsAfterEarlyHints(t *testing.T) {
	a := startCached(t, nil, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Link", "</style.css>; rel=preload")
		w.WriteHeader(http.StatusEarlyHints)
		w.Header().Set("Cache-Control", "s-maxage=60")
		w.Header().Set("Vary", "Accept-Language")
		_, _ = io.WriteString(w, r.Header.Get("Accept-Language"))
	})
	for name, c := range map[string]*http.Client{"http1": a.client1(t), "http2": a.client(t)} {
		for range 2 {
			for _, language := range []string{"de", "en"} {
				if _, got := a.ask(t, c, "/"+name, "Accept-Language: "+language); got != language {
					t.Errorf("%s: who reads %s got %q", name, language, got)
				}
			}
		}
	}
	if n := a.asked.Load(); n != 4 {
		t.Errorf("the app was asked %d times, want 4: once for each language and path", n)
	}
}

func TestCacheForwardsHEADRequests(t *testing.T) {
	a := startCached(t, nil, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "s-maxage=60")
		w.Header().Set("Etag", fmt.Sprintf(`"%d"`, time.Now().UnixNano()))
		_, _ = io.WriteString(w, r.Method)
	})
	c := a.client(t)
	if _, got := a.ask(t, c, "/a"); got != "GET" {
		t.Fatalf("got %q", got)
	}
	a.set(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Method", r.Method)
		w.Header().Set("Content-Length", "4")
	})
	if resp, _ := a.send(t, c, "HEAD", "/a", "Cache-Control: no-cache"); resp.Header.Get("Method") != "HEAD" {
		t.Errorf("the app was asked with %q for a head: its body would be taken for the next answer", resp.Header.Get("Method"))
	}
}

func TestClientsThatLeaveDoNotEndTheWaiting(t *testing.T) {
	f, p := newFlights(), &progressTimer{}
	l, _ := f.join(1, []byte("https://a/"), time.Now())
	p.end(endedGone)
	v := &cacheLookup{q: &request{progress: p}}
	if v.wait(l, time.Hour, time.Now()) {
		t.Error("the flight was over")
	}
	if again, _ := f.join(1, []byte("https://a/"), time.Now()); again != l {
		t.Error("requests for the same do not wait any more, because one client left")
	}
	v.q.progress = &progressTimer{}
	if v.wait(l, time.Nanosecond, time.Now()) {
		t.Error("the flight was over")
	}
	if again, _ := f.join(1, []byte("https://a/"), time.Now()); again != nil {
		t.Error("requests wait for an answer that is slow")
	}
}

// A response without a length ends when the connection closes, which a crash also causes. Event streams never end.
func TestCacheKeepsNothingThatMayBeCut(t *testing.T) {
	for _, head := range []string{"Connection: close", "Content-Type: text/event-stream\r\nContent-Length: 4"} {
		a := startCached(t, nil, func(w http.ResponseWriter, _ *http.Request) {
			conn, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nCache-Control: s-maxage=60\r\n"+head+"\r\n\r\nhalf")
			_ = conn.Close()
		})
		for range 2 {
			if _, got := a.ask(t, a.client(t), "/"); got != "half" {
				t.Errorf("%q: got %q", head, got)
			}
		}
		if n := a.asked.Load(); n != 2 {
			t.Errorf("%q: the app was asked %d times, want 2", head, n)
		}
	}
}

// Visitors get the stale response instead of an error, but the error still counts against the release.
func TestStaleResponsesHideNoCanaryErrors(t *testing.T) {
	for _, age := range []string{"s-maxage=60, stale-if-error=600", "s-maxage=0, stale-while-revalidate=600"} {
		r := start(t, certstest.NewStore(t), nil)
		var broken atomic.Bool
		up := backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if broken.Load() {
				w.WriteHeader(http.StatusInternalServerError)
				return
			}
			w.Header().Set("Cache-Control", age)
			_, _ = io.WriteString(w, "page")
		}))
		up.Edition = 2
		rt := withCanary(50, up)
		rt.Traffic = &cluster.TrafficRules{Cached: true}
		r.SetTable(tableOf(1, rt))
		c := &cachedApp{running: r}
		for range 2 {
			c.ask(t, r.client(t), "/")
		}
		r.rest(t)
		before := r.Canaries()[0].New
		broken.Store(true)
		fields := "Cache-Control: no-cache"
		if strings.Contains(age, "revalidate") {
			fields = ""
		}
		if resp, body := c.ask(t, r.client(t), "/", fields); resp.StatusCode != 200 || body != "page" {
			t.Errorf("%s: got %d %q", age, resp.StatusCode, body)
		}
		r.rest(t)
		await.True(t, "the error to be counted: "+age, func() bool { return r.Canaries()[0].New.Failed == before.Failed+1 })
		if n := r.Canaries()[0].New.Requests - before.Requests; n != 1 {
			t.Errorf("%s: %d requests were counted, want 1", age, n)
		}
	}
}
