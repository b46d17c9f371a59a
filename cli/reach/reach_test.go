package reach

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"paas/cluster"
	"paas/internal/issuance/proof"
)

func TestOnlyARouterOfTheClusterPasses(t *testing.T) {
	router := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { proof.Serve(w, r, "ours", r.Host) })
	port := func(s *httptest.Server) int {
		t.Cleanup(s.Close)
		return s.Listener.Addr().(*net.TCPAddr).Port
	}
	site := Site{Cluster: "ours", Domain: "apps.test",
		Ports: cluster.WebPorts{HTTP: port(httptest.NewServer(router)), HTTPS: port(httptest.NewTLSServer(router))}}
	if got := site.Failures(t.Context(), "127.0.0.1"); len(got) > 0 {
		t.Errorf("its own router: %v", got)
	}
	site.Cluster = "theirs"
	if got := site.Failures(t.Context(), "127.0.0.1"); len(got) != 2 || !errors.Is(got[strconv.Itoa(site.Ports.HTTP)], ErrOtherServer) {
		t.Errorf("the router of another cluster: %v", got)
	}
}
