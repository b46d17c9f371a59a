package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"testing"

	"paas/api/rest"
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
