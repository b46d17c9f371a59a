package tunnel

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/netip"
	"testing"

	"paas/agent/gateway"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/await"
)

func TestRoutersReachOnlyThePublicPortsOfAnApp(t *testing.T) {
	e := newTwoEnds(t, identity.RoleAgent, 10)
	open, private := netip.MustParseAddrPort(listenAs(t, echoAll)), netip.MustParseAddrPort(listenAs(t, echoAll))
	callers := []cluster.AppName{cluster.PublicCaller(int(open.Port()))}
	e.far.gateway = gateway.New(gateway.Config{
		Assignments: func() []mesh.Assignment {
			return []mesh.Assignment{{App: "git", Desired: cluster.DesiredRun, Callers: callers},
				{App: "pair", Desired: cluster.DesiredRun, Callers: callers, Fenced: true},
				{App: "standby", Desired: cluster.DesiredRun}}
		},
		Healthy: func(context.Context, cluster.AllocationID) (netip.AddrPort, bool) { return private, true },
	})
	for _, app := range []cluster.AppName{"git", "pair"} {
		conn, err := e.Public(t.Context(), farNode, app, open.Port())
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(conn, "hello")
		_ = conn.(*tls.Conn).CloseWrite()
		if got, err := io.ReadAll(conn); err != nil || string(got) != "hello" {
			t.Errorf("%s: got %q, %v", app, got, err)
		}
		_ = conn.Close()
	}
	refused := func(app cluster.AppName, port uint16) {
		t.Helper()
		if conn, err := e.Public(t.Context(), farNode, app, port); err == nil {
			_ = conn.Close()
			t.Errorf("reached port %d of %s", port, app)
		}
	}
	refused("git", private.Port())
	refused("standby", open.Port())
	e.mu.Lock()
	e.members[nearNode] = cluster.Member{ID: nearNode}
	e.mu.Unlock()
	refused("git", open.Port())
}

func TestOneAppsPublicConnectionsLeaveRoomForOthers(t *testing.T) {
	e := newTwoEnds(t, identity.RoleAgent, 4)
	at := netip.MustParseAddrPort(listenAs(t, echoAll))
	callers := []cluster.AppName{cluster.PublicCaller(int(at.Port()))}
	e.far.gateway = gateway.New(gateway.Config{
		Assignments: func() []mesh.Assignment {
			return []mesh.Assignment{{App: "busy", Desired: cluster.DesiredRun, Callers: callers},
				{App: "quiet", Desired: cluster.DesiredRun, Callers: callers}}
		},
		Healthy: func(context.Context, cluster.AllocationID) (netip.AddrPort, bool) { return at, true },
	})
	var open []net.Conn
	keep := func(conn net.Conn, err error) bool {
		if err == nil {
			open = append(open, conn)
			t.Cleanup(func() { _ = conn.Close() })
		}
		return err == nil
	}
	public := func(app cluster.AppName) bool { return keep(e.Public(t.Context(), farNode, app, at.Port())) }
	for range 4 {
		public("busy")
	}
	if len(open) != 2 || !public("quiet") {
		t.Fatalf("%d tunnels are open, want 2 of one app and 1 of another", len(open))
	}
	for range 4 {
		if !keep(e.Upstream(t.Context(), e.replica("a-1", at.String()))) {
			t.Fatal("public connections displace HTTP")
		}
	}
	_ = open[0].Close()
	await.True(t, "a free tunnel", func() bool { return public("busy") })
}
