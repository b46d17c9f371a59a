package server

import (
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api/rest"
	"paas/cluster"
)

// TestGitShowsWhyNobodyLeads: git shows plain text alone.
func TestGitShowsWhyNobodyLeads(t *testing.T) {
	err := cluster.Errorf(cluster.KindUnavailable, rest.CodeNoLeader, "the cluster has no leader right now").Because("two are off")
	for path, media := range map[string]string{"/git/blog.git/info/refs": "text/plain; charset=utf-8", "/v1/apps": "application/problem+json"} {
		w := httptest.NewRecorder()
		refuse(w, httptest.NewRequest("GET", path, nil), err)
		if got := w.Header().Get("Content-Type"); w.Code != 503 || got != media || !strings.Contains(w.Body.String(), "two are off") {
			t.Errorf("%s: %d %s %s", path, w.Code, got, w.Body)
		}
	}
}
