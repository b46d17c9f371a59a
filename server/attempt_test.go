package server

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store"
)

// deposedLeader returns a server that is in its term as leader, although its store does not lead.
func deposedLeader(t *testing.T) *control.Plane {
	t.Helper()
	s, err := store.Open(store.Config{Dir: t.TempDir(), Node: controltest.NodeID})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	p := control.New(control.Config{Store: s, Self: controltest.NodeID})
	t.Cleanup(p.BeginTerm(t.Context()))
	return p
}

// A server may lose the leadership after it has received a request. The next leader then gets the whole request, and
// the client sees only its response.
func TestRequestIsReplayedToTheNextLeader(t *testing.T) {
	c := deposedLeader(t)
	local := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Paas-First", "1")
		if _, err := c.ReadState(r.Context()); err != nil {
			rest.WriteProblem(w, err, "")
		}
	})
	next := roundTripper(func(r *http.Request) (*http.Response, error) {
		body, err := io.ReadAll(r.Body)
		return &http.Response{StatusCode: http.StatusCreated, Header: http.Header{},
			Body: io.NopCloser(strings.NewReader("took " + string(body)))}, err
	})
	f := &forwarder{Plane: c, local: local, proxy: &httputil.ReverseProxy{Rewrite: func(*httputil.ProxyRequest) {}, Transport: next}}
	w := httptest.NewRecorder()
	f.lead(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "https://paas/v1/apps", strings.NewReader("blog")))
	if w.Code != http.StatusCreated || w.Body.String() != "took blog" || w.Header().Get("Paas-First") != "" {
		t.Errorf("the caller got %d %q %v", w.Code, w.Body, w.Header())
	}
	// A server that forwarded the request is told to find the next leader.
	w = httptest.NewRecorder()
	f.asLeader(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "https://paas/v1/apps", strings.NewReader("blog")))
	if w.Code != http.StatusServiceUnavailable || w.Header().Get(headerNotLeading) == "" || w.Body.Len() > 0 {
		t.Errorf("the server got %d %q %v", w.Code, w.Body, w.Header())
	}
}

func TestResponseOfAnAttemptIsNotRetried(t *testing.T) {
	w := httptest.NewRecorder()
	w.Header().Set("Paas-Before", "1")
	if !try(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Paas-Own", "1")
		w.WriteHeader(http.StatusServiceUnavailable) // not because of the leadership
		_, _ = io.WriteString(w, "full")
	}), w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "https://paas/", nil)) {
		t.Fatal("the answer was held back")
	}
	if w.Code != http.StatusServiceUnavailable || w.Body.String() != "full" || w.Header().Get("Paas-Own") == "" ||
		w.Header().Get("Paas-Before") == "" {
		t.Errorf("got %d %q %v", w.Code, w.Body, w.Header())
	}
}

// Apps are created through every server while the leader changes repeatedly. Each is created exactly once.
func TestWritesOutliveTheirLeader(t *testing.T) {
	t.Parallel()
	g := growGroup(t, makeHost(t, nil), 3) // with the default timeouts, because elections are welcome
	const each = 12
	var writers sync.WaitGroup
	var moves, made atomic.Int64
	deadline := time.Now().Add(longEnough)
	for i, h := range g {
		writers.Go(func() {
			for n := 0; n < each || moves.Load() < 2 && time.Now().Before(deadline); n++ {
				made.Add(1)
				name := cluster.AppName(fmt.Sprintf("app-%d-%d", i, n))
				if _, err := h.client.CreateApp(t.Context(), api.CreateApp{Name: name}); err != nil {
					t.Errorf("create %s: %v", name, err)
				}
			}
		})
	}
	done := make(chan struct{})
	go func() { writers.Wait(); close(done) }()
	for {
		select {
		case <-done:
			list, err := g[0].client.Apps(t.Context())
			if err != nil || len(list) != int(made.Load()) {
				t.Errorf("%d apps, %v; want %d", len(list), err, made.Load())
			}
			if moves.Load() == 0 {
				t.Error("the lead never moved")
			}
			return
		case <-time.After(50 * time.Millisecond):
		}
		for _, h := range g {
			// Without a limit, the leader changes faster than a busy machine can write.
			if moves.Load() < each && h.server.Store.Leading() && h.server.Store.Step(t.Context()) == nil {
				moves.Add(1)
			}
		}
	}
}
