package mesh

import (
	"crypto/tls"
	"io"
	"log/slog"
	"testing"

	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
)

// TestAWrongAddressIsTriedOnce: an address that somebody made us believe fails once;
// who was found after it is told, so that the next connection goes there at once.
func TestAWrongAddressIsTriedOnce(t *testing.T) {
	authority := identitytest.Authority(t, "test")
	node := identitytest.Node(t, authority, "00000000000000aa", identity.RoleServer)
	l := fixture.Listen(t)
	port := NewPort(PortConfig{Listener: l, Node: func() *identity.Node { return node }, Logger: slog.New(slog.DiscardHandler),
		Protocols: []Protocol{{ALPN: []string{"test/1"}, Roles: []identity.Role{identity.RoleServer},
			Serve: func(conn *tls.Conn, _ Peer) {
				_, _ = io.Copy(io.Discard, conn)
				_ = conn.Close()
			}}}})
	t.Cleanup(port.Wait)
	fixture.Start(t, port.Accept)
	believed := heldport.Address(t)
	var met []string
	d := &Dialer{Node: func() *identity.Node { return node },
		Addresses: func(cluster.NodeID) []string { return []string{believed, l.Addr().String()} },
		Met:       func(id cluster.NodeID, address string) { met = append(met, string(id)+" "+address) }}
	conn, err := d.Dial(t.Context(), node.ID, "test/1")
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.Close()
	if want := string(node.ID) + " " + l.Addr().String(); len(met) != 1 || met[0] != want {
		t.Errorf("met %q, want %q", met, want)
	}
}
