package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
	"paas/server/control"
	"paas/store/command"
)

// intruder is somebody who knocks at the port with a certificate, or with none.
type intruder struct {
	name string
	node *identity.Node // nil: no certificate
	// may are the protocols that it may speak all the same.
	may []string
}

// intruders are everybody whom a cluster may have to do with.
func (h *host) intruders() []intruder {
	h.t.Helper()
	foreign := identitytest.Authority(h.t, "foreign")
	issue := func(a *identity.Authority, role identity.Role, at time.Time) *identity.Node {
		n, err := a.NewNode(cluster.NodeID(identity.NewID()), role, nil, at)
		if err != nil {
			h.t.Fatal(err)
		}
		return n
	}
	own, longAgo := h.server.Trust().Authority(), time.Now().Add(-identity.NodeLife-time.Hour)
	all := []intruder{
		{"nobody", nil, nil},
		{"an agent of the cluster", h.member(identity.RoleAgent), []string{mesh.ALPNSession, mesh.ALPNPeer, mesh.ALPNTunnel}},
		{"the authority of private hosts", issue(h.server.Trust().Edge(), identity.RoleServer, time.Now()), nil},
	}
	for _, role := range []identity.Role{identity.RoleServer, identity.RoleAgent} {
		removed := h.member(role)
		h.propose(command.RemoveNode{By: control.Platform(), ID: removed.ID, Until: time.Now().Add(time.Hour)})
		all = append(all, intruder{fmt.Sprintf("a foreign %s", role), issue(foreign, role, time.Now()), nil},
			intruder{fmt.Sprintf("an expired %s", role), issue(own, role, longAgo), nil},
			intruder{fmt.Sprintf("a removed %s", role), removed, nil})
	}
	return all
}

// member lets a host in that never starts.
func (h *host) member(role identity.Role) *identity.Node {
	h.t.Helper()
	n, err := enter(h.t, h.joinString(role), newKey(h.t), role)
	if err != nil {
		h.t.Fatal(err)
	}
	return n
}

// knock connects as x and reports whether it is served: somebody who is refused hears
// the end at once, somebody who is served is waited for.
func (h *host) knock(x intruder, alpn string) (served bool) {
	h.t.Helper()
	cfg := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{alpn}, MinVersion: tls.VersionTLS12} // an intruder trusts anybody
	cfg.CurvePreferences = []tls.CurveID{tls.CurveP256}                                                    // the cheapest; certificates are judged alike
	if x.node != nil {
		cfg.Certificates = x.node.ServerConfig().Certificates
	}
	raw := fixture.Dial(h.t, h.server.Addr().String())
	defer raw.Close()
	conn := tls.Client(raw, cfg)
	if err := conn.HandshakeContext(h.t.Context()); err != nil {
		return false
	}
	// A slow refusal must not pass for service, nor the end of a session that got no hello
	// in 10 s for a refusal.
	wait := 8 * time.Second
	if slices.Contains(x.may, alpn) {
		wait = 200 * time.Millisecond
	}
	_ = raw.SetReadDeadline(time.Now().Add(wait))
	said, err := io.ReadAll(conn) // a removed node is bidden farewell
	return errors.Is(err, os.ErrDeadlineExceeded) || len(said) > 0 && string(said) != mesh.RemovedNotice
}

// 100 tries for each certificate on each protocol of the one port: foreign, expired and
// removed ones get in nowhere, an agent's nowhere but where agents belong.
func TestNobodyGetsInWithABadCertificate(t *testing.T) {
	h := newHost(t)
	intruders := h.intruders()
	h.awaitRoster(func(r *cluster.Roster) bool { return len(r.Removed) == 2 })
	for _, alpn := range []string{mesh.ALPNRaft, mesh.ALPNRelay, mesh.ALPNSession, mesh.ALPNPeer, mesh.ALPNTunnel} {
		for _, x := range intruders {
			if slices.Contains(x.may, alpn) {
				if !h.knock(x, alpn) {
					t.Errorf("%s: %s is refused, and belongs there", alpn, x.name)
				}
				continue
			}
			for range 100 {
				if h.knock(x, alpn) {
					t.Fatalf("%s: %s got in", alpn, x.name)
				}
			}
		}
	}
}

// Certificates give nobody a right on people's API.
func TestNoCertificateIsAToken(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		responses := 0
		for _, x := range h.intruders() {
			for _, alpn := range []string{"h2", "http/1.1"} {
				cfg := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{alpn}, MinVersion: tls.VersionTLS12}
				if x.node != nil {
					cfg.Certificates = x.node.ServerConfig().Certificates
				}
				tr := &http.Transport{DialContext: dial, TLSClientConfig: cfg, DisableKeepAlives: true, ForceAttemptHTTP2: alpn == "h2"}
				for _, path := range []string{"/v1/nodes", "/v1/joins", "/v1/export", "/trust", "/position"} {
					res, err := tr.RoundTrip(h.get(path))
					if err != nil {
						continue // the handshake was refused
					}
					responses++
					if res.StatusCode < 400 && !strings.HasPrefix(res.Header.Get("Location"), "/login") {
						t.Errorf("%s as %s with %s: got %d", path, x.name, alpn, res.StatusCode)
					}
					_, _ = io.Copy(io.Discard, res.Body)
					_ = res.Body.Close()
				}
				tr.CloseIdleConnections()
			}
		}
		if responses == 0 {
			t.Error("no request reached the API")
		}
	})
}

func (h *host) get(path string) *http.Request {
	h.t.Helper()
	req, err := http.NewRequestWithContext(h.t.Context(), http.MethodGet, "https://"+h.server.Addr().String()+path, nil)
	if err != nil {
		h.t.Fatal(err)
	}
	return req
}

// awaitRoster waits until the port knows what the state says.
func (h *host) awaitRoster(cond func(*cluster.Roster) bool) {
	h.t.Helper()
	h.await("the roster is known at the port", func() bool {
		return cond(h.server.KnownRoster())
	})
}

// A session that runs when its node is removed ends at once, and none is let in after
// it; the certificate of a session is renewed for its own node alone.
func TestRemovedAgentIsOutAtOnceAndRenewsNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		n := h.member(identity.RoleAgent)
		dial := func() (*mesh.AgentSession, error) {
			d := &mesh.Dialer{Connect: dial, Node: func() *identity.Node { return n }, Addresses: func(cluster.NodeID) []string { return []string{h.server.Addr().String()} }}
			conn, err := d.Dial(t.Context(), h.server.Self, mesh.ALPNSession)
			if err != nil {
				return nil, err
			}
			return mesh.NewAgentSession(t.Context(), mesh.SessionConfig{Conn: conn, Hello: mesh.Hello{Node: cluster.Node{ID: n.ID, Name: "new", Zone: "b", Server: true}},
				Calls: h.agent, Logger: h.server.Log})
		}
		s, err := dial()
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- s.Run(t.Context(), func(mesh.Desired) {}) }()

		// It asks for a certificate that says more than it is, and gets its own.
		key := newKey(t)
		csr, err := key.Request()
		if err != nil {
			t.Fatal(err)
		}
		chain, err := s.RenewCertificate(t.Context(), csr)
		if err != nil {
			t.Fatal(err)
		}
		fresh, err := n.Renewed(key, chain)
		if err != nil || !fresh.NotAfter().After(n.NotAfter().Add(-time.Minute)) {
			t.Fatalf("renewed %v, %v", fresh, err)
		}
		if rec, err := h.server.Store.State().Node(n.ID); err != nil || rec.Server {
			t.Errorf("an agent said that it is a server, and its record is %+v, %v", rec, err)
		}
		if _, err := s.RenewCertificate(t.Context(), []byte("nonsense")); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("nonsense was signed: %v", err)
		}

		began := time.Now()
		h.propose(command.RemoveNode{By: control.Platform(), ID: n.ID, Until: time.Now().Add(time.Hour)})
		select {
		case <-ended:
			t.Logf("out after %s", time.Since(began))
		case <-time.After(longEnough):
			t.Fatal("the session of a removed node goes on")
		}
		for _, as := range []*identity.Node{n, fresh} {
			n = as
			if _, err := dial(); err == nil {
				t.Error("a removed node got a session")
			}
		}
		if _, err := h.server.RenewNode(t.Context(), mesh.Peer{ID: n.ID, Role: identity.RoleAgent}, csr); err == nil {
			t.Error("a removed node got a certificate")
		}
		if strings.Contains(h.log.String(), "panic") {
			t.Error("something panicked")
		}
	})
}
