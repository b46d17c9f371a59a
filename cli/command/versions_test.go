package command

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func TestFailuresNameBothVersionsIfTheyDiffer(t *testing.T) {
	const note = "this CLI is version v2, and the server is v1"
	for name, c := range map[string]struct {
		header, code string
		want         bool
	}{
		"another version":                      {"v1", "app", true},
		"the same version":                     {"v2", "route", false},
		"a released server lacks the route":    {"", "route", true},
		"a released server knows no such name": {"", "app", false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Paas-Version", c.header)
			if r.URL.Path == "/v1/status" {
				fmt.Fprint(w, `{"version":"v1"}`)
				return
			}
			w.WriteHeader(http.StatusNotFound)
			_ = json.NewEncoder(w).Encode(display.Problem(cluster.NotFound(c.code, "not found")))
		}))
		client, err := api.NewClient(api.ClientConfig{URL: server.URL})
		if err != nil {
			t.Fatal(err)
		}
		_, err = client.Nodes(t.Context())
		in := &Invocation{Program: &Program{Version: "v2"}, Client: client}
		if e := display.AsError(in.hintVersions(t.Context(), err)); strings.Contains(e.Hint, note) != c.want {
			t.Errorf("%s: %v, with the hint %q", name, e, e.Hint)
		}
		server.Close()
	}
}
