package rest

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
)

// TestWhoDoesNotAnswerIsNamed: a server is started where it is, and an agent is none.
func TestWhoDoesNotAnswerIsNamed(t *testing.T) {
	agent := httptest.NewUnstartedServer(http.NotFoundHandler())
	agent.TLS = &tls.Config{NextProtos: []string{mesh.ALPNTunnel}}
	agent.StartTLS()
	t.Cleanup(agent.Close)
	agent.TLS.NextProtos = []string{mesh.ALPNTunnel} // httptest adds its own
	for url, want := range map[string]struct{ code, hint, not string }{
		"https://127.0.0.1:1": {"unreachable", "paas up", "firewall"},
		"https://localhost:1": {"unreachable", "paas up", "firewall"},
		"https://0.0.0.0:1":   {"unreachable", "firewall", "paas up"},
		agent.URL:             {"no_server", "use a server's address", "paas up"},
	} {
		c, err := NewClient(ClientConfig{URL: url, TLS: &tls.Config{InsecureSkipVerify: true}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		err = c.Send(t.Context(), Request{Path: "/v1/apps"})
		var e *cluster.Error
		if !errors.As(err, &e) || e.Code != want.code || !strings.Contains(e.Hint, want.hint) || strings.Contains(e.Hint, want.not) {
			t.Errorf("%s: %v (%+v)", url, err, e)
		}
	}
}

// TestTheAddressOfAnAgentIsNamed: it has a certificate of the cluster, and no API.
func TestTheAddressOfAnAgentIsNamed(t *testing.T) {
	ca := identitytest.Authority(t, "test")
	n := identitytest.Node(t, ca, "aaaaaaaaaaaaaaaa", identity.RoleAgent)
	agent := httptest.NewUnstartedServer(http.NotFoundHandler())
	agent.TLS, agent.Config.ErrorLog = n.ServerConfig("http/1.1"), slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)
	agent.StartTLS()
	t.Cleanup(agent.Close)
	c, err := NewClient(ClientConfig{URL: agent.URL, TLS: identity.PinnedConfig(ca.CertificatePEM())})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	err = c.Send(t.Context(), Request{Path: "/v1/apps"})
	var e *cluster.Error
	if !errors.As(err, &e) || e.Code != "no_server" {
		t.Errorf("got %v", err)
	}
}
