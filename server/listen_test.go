package server

import (
	"crypto/tls"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/heldport"
)

func TestListenerRefuses(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	agent := h.server.Node()
	anonymous := identity.PinnedConfig(h.server.CAPEM())
	anonymous.NextProtos = []string{mesh.ALPNSession}
	raft := identity.PinnedConfig(h.server.CAPEM())
	raft.NextProtos = []string{mesh.ALPNRaft}
	old := identity.PinnedConfig(h.server.CAPEM())
	old.MinVersion, old.MaxVersion = tls.VersionTLS12, tls.VersionTLS12
	stranger := identitytest.Authority(t, "another")
	other := identitytest.Node(t, stranger, agent.ID, identity.RoleServer)
	foreign := agent.ClientConfig(mesh.ALPNSession)
	foreign.Certificates = other.ServerConfig().Certificates
	for name, cfg := range map[string]*tls.Config{"session without a certificate": anonymous, "raft": raft, "TLS 1.2": old, "another cluster's node": foreign} {
		conn, err := tls.Dial("tcp", h.server.Addr().String(), cfg)
		if err != nil {
			continue // refused in the handshake
		}
		_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
		if n, err := conn.Read(make([]byte, 1)); n > 0 || !(errors.Is(err, io.EOF) || isAlert(err)) {
			t.Errorf("%s: read %d, %v", name, n, err)
		}
		_ = conn.Close()
	}
}

func isAlert(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}

func TestDataDirectoryIsPrivate(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.createApp("blog")
	// What lies below a directory of 0700 is private whatever its own mode.
	entries, err := os.ReadDir(h.dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		switch info, err := e.Info(); {
		case errors.Is(err, fs.ErrNotExist): // the server renames the files that it writes
		case err != nil:
			t.Error(err)
		case e.IsDir() && info.Mode().Perm() != 0o700, !e.IsDir() && info.Mode().Perm() != 0o600:
			t.Errorf("%s: %v", e.Name(), info.Mode())
		}
	}
}

// TestCloseWithoutRun gives everything back: the same directory and port open again.
func TestCloseWithoutRun(t *testing.T) {
	dir, listen := filepath.Join(t.TempDir(), "data"), heldport.Address(t)
	registry := heldport.Address(t)
	for range 2 {
		s, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: listen, Version: "test"}) // with the real builder
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	s, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: "0.0.0.0:0"}) // its certificate is renewed for all addresses
	if err != nil {
		t.Fatal(err)
	}
	if !s.sans.in(s.Node()) {
		t.Errorf("addresses: %v", s.sans)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s, err = New(Config{Dir: dir, RegistryAddr: registry, Listen: "127.0.0.1:0", Names: []string{"paas.example.com", "203.0.113.7"}})
	if err != nil {
		t.Fatal(err)
	}
	leaf := s.Node().ServerConfig().Certificates[0].Leaf
	for _, name := range []string{"paas.example.com", "203.0.113.7", "127.0.0.1", "localhost"} { // what git looks for
		if err := leaf.VerifyHostname(name); err != nil {
			t.Error(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"PAAS.example.com", "paas", "https://paas.example.com", "*.example.com", ""} {
		if _, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: listen, Names: []string{name}}); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("takes %q for a name of its certificate: %v", name, err)
		}
	}
	if _, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: "nonsense"}); err == nil {
		t.Error("listens on nonsense")
	}
	if _, err := New(Config{Dir: dir, RegistryAddr: registry, Listen: listen, Domain: "UPPER.example"}); err == nil {
		t.Error("takes a domain that is none")
	}
}
