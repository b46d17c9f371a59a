package server_test

import (
	"crypto/tls"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/server/servertest"
)

func TestListenerRefuses(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	agent := h.Server.Node()
	anonymous := identity.PinnedConfig(h.Server.CAPEM())
	anonymous.NextProtos = []string{mesh.ALPNSession}
	raft := identity.PinnedConfig(h.Server.CAPEM())
	raft.NextProtos = []string{mesh.ALPNRaft}
	old := identity.PinnedConfig(h.Server.CAPEM())
	old.MinVersion, old.MaxVersion = tls.VersionTLS12, tls.VersionTLS12
	stranger := identitytest.Authority(t, "another")
	other := identitytest.Node(t, stranger, agent.ID, identity.RoleServer)
	foreign := agent.ClientConfig(mesh.ALPNSession)
	foreign.Certificates = other.ServerConfig().Certificates
	for name, cfg := range map[string]*tls.Config{"session without a certificate": anonymous, "raft": raft, "TLS 1.2": old, "another cluster's node": foreign} {
		conn, err := tls.Dial("tcp", h.Server.Addr().String(), cfg)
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
	h := servertest.NewHost(t)
	h.CreateApp("blog")
	// What lies below a directory of 0700 is private whatever its own mode.
	entries, err := os.ReadDir(h.Dir)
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
