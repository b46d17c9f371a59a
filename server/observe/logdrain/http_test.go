package logdrain

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/control/outgoing"
)

func TestOnlyAnOwnersDrainQuotesAResponse(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "private page", 400) }))
	defer server.Close()
	for _, owner := range []bool{false, true} {
		target, err := New(&cluster.DrainTarget{URL: server.URL}, outgoing.Guard{Inside: owner})
		if err != nil {
			t.Fatal(err)
		}
		target.(*httpTarget).client = server.Client() // as if the server were on another host
		_, err = target.Send(t.Context(), nil)
		if err == nil || !strings.Contains(err.Error(), "400") || strings.Contains(err.Error(), "private page") != owner {
			t.Errorf("added by an owner: %t; got %v", owner, err)
		}
	}
}
