package agent

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"

	"paas/agent/metrics"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
)

// listenAsHost runs a port between hosts until the test ends, and returns its address.
func listenAsHost(t *testing.T, n *identity.Node, protocols func(context.Context, net.Addr) []mesh.Protocol) string {
	t.Helper()
	l := fixture.Listen(t)
	ctx, cancel := context.WithCancel(context.Background())
	port := mesh.NewPort(mesh.PortConfig{Listener: l, Node: func() *identity.Node { return n }, Logger: slog.New(slog.DiscardHandler), Protocols: protocols(ctx, l.Addr())})
	done := make(chan error, 1)
	go func() { done <- port.Accept(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
		port.Close()
		port.Wait()
	})
	return l.Addr().String()
}

// The agent forwards /metrics to a server. The nearest server has no leader, and the other one checks tokens.
func TestAgentServesMetrics(t *testing.T) {
	ca := identitytest.Authority(t, "test")
	issue := func(id cluster.NodeID, role identity.Role) *identity.Node {
		return identitytest.Node(t, ca, id, role, net.IPv4(127, 0, 0, 1))
	}
	serving := func(h http.HandlerFunc) func(context.Context, net.Addr) []mesh.Protocol {
		return func(ctx context.Context, at net.Addr) []mesh.Protocol {
			web := mesh.NewHandover(at)
			srv := &http.Server{Handler: h}
			go func() { _ = srv.Serve(web) }()
			context.AfterFunc(ctx, func() { _ = srv.Close() })
			return []mesh.Protocol{{ALPN: []string{mesh.ALPNWeb}, Roles: []identity.Role{identity.RoleAgent}, Serve: func(conn *tls.Conn, _ mesh.Peer) { web.Give(struct{ net.Conn }{conn}) }}}
		}
	}
	const agentID = cluster.NodeID("2222222222222222")
	const leaderless, leading = cluster.NodeID("1111111111111111"), cluster.NodeID("3333333333333333")
	addresses := map[cluster.NodeID]string{
		leaderless: listenAsHost(t, issue(leaderless, identity.RoleServer), serving(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "no leader", http.StatusServiceUnavailable)
		})),
		leading: listenAsHost(t, issue(leading, identity.RoleServer), serving(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "Bearer good" {
				w.Header().Set("WWW-Authenticate", `Bearer realm="paas"`)
				http.Error(w, "a token is needed", http.StatusUnauthorized)
				return
			}
			fmt.Fprint(w, r.Host, " ", r.URL, " from ", r.Header.Get("X-Real-Ip"))
		})),
	}
	self := issue(agentID, identity.RoleAgent)
	servers := []cluster.Member{{ID: leaderless}, {ID: leading}}
	d := &mesh.Dialer{Node: func() *identity.Node { return self },
		Addresses: func(id cluster.NodeID) []string { return []string{addresses[id]} }}
	toServers := &http.Client{Transport: d.Transport(mesh.ALPNWeb, patience)}
	e := metrics.NewEndpoint(agentID, func() []cluster.Member { return servers }, toServers, slog.New(slog.DiscardHandler))
	a := &Agent{}
	at := listenAsHost(t, self, func(ctx context.Context, at net.Addr) []mesh.Protocol {
		web := mesh.NewHandover(at)
		ended := make(chan error, 1)
		go func() { ended <- e.Serve(ctx, web) }()
		t.Cleanup(func() {
			if err := <-ended; err != nil {
				t.Error(err)
			}
		})
		return a.protocols(ctx, web, nil)
	})
	trust := identity.PinnedConfig(ca.CertificatePEM())
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trust.RootCAs,
		ServerName: "metrics.paas"}, DisableKeepAlives: true}}
	check := func(method, path, token string, status int, says string) {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, "https://"+at+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+token)
		res, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if text, _ := io.ReadAll(res.Body); res.StatusCode != status || !strings.Contains(string(text), says) {
			t.Errorf("%s %s with %q: %d %s, want %d with %q", method, path, token, res.StatusCode, text, status, says)
		}
		if (res.Header.Get("WWW-Authenticate") != "") != (status == http.StatusUnauthorized) {
			t.Errorf("%s %s with %q: WWW-Authenticate is %q", method, path, token, res.Header.Get("WWW-Authenticate"))
		}
	}
	check("GET", "/metrics", "good", 200, at+" /metrics?node="+string(agentID)+" from 127.0.0.1")
	check("GET", "/metrics?node=other", "good", 200, "/metrics?node="+string(agentID))
	check("GET", "/metrics", "guess", 401, "a token is needed")
	check("POST", "/metrics", "good", 404, "only serves GET /metrics")
	check("GET", "/v1/apps", "good", 404, "only serves GET /metrics")
	servers = servers[:1]
	check("GET", "/metrics", "good", 503, "cannot reach any server")
}
