package server_test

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
	"paas/server/servertest"
	"paas/store/command"
)

// intruder is somebody who knocks at the port with a certificate, or with none.
type intruder struct {
	name string
	node *identity.Node // nil: no certificate
	// may are the protocols that it may speak all the same.
	may []string
}

// intrudersOf are everybody whom a cluster may have to do with.
func intrudersOf(h *servertest.Host) []intruder {
	h.T.Helper()
	foreign := identitytest.Authority(h.T, "foreign")
	issue := func(a *identity.Authority, role identity.Role, at time.Time) *identity.Node {
		n, err := a.NewNode(cluster.NodeID(identity.NewID()), role, nil, at)
		if err != nil {
			h.T.Fatal(err)
		}
		return n
	}
	own, longAgo := h.Server.Trust().Authority(), time.Now().Add(-identity.NodeLife-time.Hour)
	all := []intruder{
		{"nobody", nil, nil},
		{"an agent of the cluster", h.Member(identity.RoleAgent), []string{mesh.ALPNSession, mesh.ALPNPeer, mesh.ALPNTunnel}},
		{"the authority of private hosts", issue(h.Server.Trust().Edge(), identity.RoleServer, time.Now()), nil},
	}
	for _, role := range []identity.Role{identity.RoleServer, identity.RoleAgent} {
		removed := h.Member(role)
		h.Propose(command.RemoveNode{By: control.Platform(), ID: removed.ID, Until: time.Now().Add(time.Hour)})
		all = append(all, intruder{fmt.Sprintf("a foreign %s", role), issue(foreign, role, time.Now()), nil},
			intruder{fmt.Sprintf("an expired %s", role), issue(own, role, longAgo), nil},
			intruder{fmt.Sprintf("a removed %s", role), removed, nil})
	}
	return all
}

// knock connects as x and reports whether it is served: somebody who is refused hears
// the end at once, somebody who is served is waited for.
func knock(h *servertest.Host, x intruder, alpn string) (served bool) {
	h.T.Helper()
	cfg := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{alpn}, MinVersion: tls.VersionTLS12} // an intruder trusts anybody
	cfg.CurvePreferences = []tls.CurveID{tls.CurveP256}                                                    // the cheapest; certificates are judged alike
	if x.node != nil {
		cfg.Certificates = x.node.ServerConfig().Certificates
	}
	raw := fixture.Dial(h.T, h.Server.Addr().String())
	defer raw.Close()
	conn := tls.Client(raw, cfg)
	if err := conn.HandshakeContext(h.T.Context()); err != nil {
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
	h := servertest.NewHost(t)
	intruders := intrudersOf(h)
	awaitRoster(h, func(r *cluster.Roster) bool { return len(r.Removed) == 2 })
	for _, alpn := range []string{mesh.ALPNRaft, mesh.ALPNRelay, mesh.ALPNSession, mesh.ALPNPeer, mesh.ALPNTunnel} {
		for _, x := range intruders {
			if slices.Contains(x.may, alpn) {
				if !knock(h, x, alpn) {
					t.Errorf("%s: %s is refused, and belongs there", alpn, x.name)
				}
				continue
			}
			for range 100 {
				if knock(h, x, alpn) {
					t.Fatalf("%s: %s got in", alpn, x.name)
				}
			}
		}
	}
}

// Certificates give nobody a right on people's API.
func TestNoCertificateIsAToken(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		responses := 0
		for _, x := range intrudersOf(h) {
			for _, alpn := range []string{"h2", "http/1.1"} {
				cfg := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{alpn}, MinVersion: tls.VersionTLS12}
				if x.node != nil {
					cfg.Certificates = x.node.ServerConfig().Certificates
				}
				tr := &http.Transport{DialContext: servertest.Dial, TLSClientConfig: cfg, DisableKeepAlives: true, ForceAttemptHTTP2: alpn == "h2"}
				for _, path := range []string{"/v1/nodes", "/v1/joins", "/v1/export", "/trust", "/position"} {
					res, err := tr.RoundTrip(h.NewRequest(path))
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

// awaitRoster waits until the port knows what the state says.
func awaitRoster(h *servertest.Host, cond func(*cluster.Roster) bool) {
	h.T.Helper()
	h.Await("the roster is known at the port", func() bool {
		return cond(h.Server.KnownRoster())
	})
}

// A session that runs when its node is removed ends at once, and none is let in after
// it; the certificate of a session is renewed for its own node alone.
func TestRemovedAgentIsOutAtOnceAndRenewsNothing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		n := h.Member(identity.RoleAgent)
		dial := func() (*mesh.AgentSession, error) {
			d := &mesh.Dialer{Connect: servertest.Dial, Node: func() *identity.Node { return n }, Addresses: func(cluster.NodeID) []string { return []string{h.Server.Addr().String()} }}
			conn, err := d.Dial(t.Context(), h.Server.Self, mesh.ALPNSession)
			if err != nil {
				return nil, err
			}
			return mesh.NewAgentSession(t.Context(), mesh.SessionConfig{Conn: conn, Hello: mesh.Hello{Node: cluster.Node{ID: n.ID, Name: "new", Zone: "b", Server: true}},
				Calls: h.Agent, Logger: h.Server.Log})
		}
		s, err := dial()
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- s.Run(t.Context(), func(mesh.Desired) {}) }()

		// It asks for a certificate that says more than it is, and gets its own.
		key := servertest.NewKey(t)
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
		if rec, err := h.Server.Store.State().Node(n.ID); err != nil || rec.Server {
			t.Errorf("an agent said that it is a server, and its record is %+v, %v", rec, err)
		}
		if _, err := s.RenewCertificate(t.Context(), []byte("nonsense")); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("nonsense was signed: %v", err)
		}

		began := time.Now()
		h.Propose(command.RemoveNode{By: control.Platform(), ID: n.ID, Until: time.Now().Add(time.Hour)})
		select {
		case <-ended:
			t.Logf("out after %s", time.Since(began))
		case <-time.After(servertest.LongEnough):
			t.Fatal("the session of a removed node goes on")
		}
		for _, as := range []*identity.Node{n, fresh} {
			n = as
			if _, err := dial(); err == nil {
				t.Error("a removed node got a session")
			}
		}
		if _, err := h.Server.RenewNode(t.Context(), mesh.Peer{ID: n.ID, Role: identity.RoleAgent}, csr); err == nil {
			t.Error("a removed node got a certificate")
		}
		if strings.Contains(h.Log.String(), "panic") {
			t.Error("something panicked")
		}
	})
}
