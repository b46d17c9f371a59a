package engine

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/network"
)

// Docker 20.10 responds with 403 if the network has endpoints, and also if it has only miscounted them.
func TestOnlyANetworkWithoutContainersIsStuck(t *testing.T) {
	const id = "0123456789abcdef"
	for stuck, containers := range map[bool]map[string]network.EndpointResource{true: nil, false: {"c1": {}}} {
		docker := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Api-Version", "1.41")
			switch {
			case r.Method == http.MethodDelete:
				http.Error(w, "error while removing network: network n1 has active endpoints", http.StatusForbidden)
			case strings.Contains(r.URL.Path, "/networks/"):
				_ = json.NewEncoder(w).Encode(network.Inspect{ID: "n1", Labels: map[string]string{labelCluster: id}, Containers: containers})
			}
		}))
		defer docker.Close()
		t.Setenv("DOCKER_HOST", "tcp://"+docker.Listener.Addr().String())
		d, err := NewDocker(id)
		if err != nil {
			t.Fatal(err)
		}
		if err = d.removeNetwork(t.Context()); err == nil || errors.As(err, new(*StuckNetworkError)) != stuck {
			t.Errorf("with %d containers: %v", len(containers), err)
		}
		_ = d.Close()
	}
}
