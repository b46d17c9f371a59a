package gateway

import (
	"context"
	"net/netip"
	"testing"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

func TestAFlowNeedsPermissionAndEndsWithItsContainer(t *testing.T) {
	containers, at := &oneAddress{running: "dns"}, hostResolver(t)
	g := New(Config{Network: containers, Shortcut: func([]engine.Shortcut) error { return nil },
		Healthy: func(context.Context, cluster.AllocationID) (netip.AddrPort, bool) { return at, true },
		Assignments: func() []mesh.Assignment {
			return []mesh.Assignment{{ID: "dns", App: "dns", Desired: cluster.DesiredRun,
				Callers: []cluster.AppName{"blog", cluster.PublicCaller(int(at.Port()))}}}
		}})
	for _, call := range []Call{{From: "shop", To: "dns", Port: at.Port()}, PublicUDPCall("dns", at.Port())} {
		if _, err := g.ConnectUDP(t.Context(), call); err == nil {
			t.Errorf("%+v was accepted", call)
		}
	}
	conn, err := g.ConnectUDP(t.Context(), Call{From: "blog", To: "dns", Port: at.Port()})
	if err != nil || conn.Send(nil) != nil {
		t.Fatalf("a linked app cannot send: %v", err)
	}
	defer conn.Close()
	_ = g.Watch(containers).Start(t.Context(), "shop")
	if conn.Send(nil) == nil {
		t.Error("a datagram went to the next container with that address")
	}
}
