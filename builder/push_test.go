package builder

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/cluster"
)

// A registry that cannot store is the operator's to mend, not the pusher's.
func TestAFailedPushIsNoFailedBuild(t *testing.T) {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"errorDetail":{"message":"no space left on device"},"error":"no space left on device"}`)
	}))
	defer srv.Close()
	t.Setenv("DOCKER_HOST", strings.Replace(srv.URL, "http", "tcp", 1))
	e, err := newEngine()
	if err != nil {
		t.Fatal(err)
	}
	defer e.client().Close()
	err = e.push(t.Context(), "127.0.0.1:5000/apps/blog:x", "", cluster.RegistryEndpoint{Address: "127.0.0.1:5000"})
	var problem *cluster.Error
	var ended *engineError
	if !errors.As(err, &problem) || problem.Kind != cluster.KindUnavailable || !strings.Contains(problem.Reason, "no space left") || errors.As(err, &ended) {
		t.Errorf("got %v", err)
	}
}
