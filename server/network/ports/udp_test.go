package ports

import (
	"errors"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/cluster"
	"paas/cluster/routeset"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestTCPAndUDPShareANumberButNoRoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, ctx, in := controltest.New(t), t.Context(), api.OpenPort{Allow: []string{"::/0"}}
		m := New(p, Config{Routes: func(st *cluster.State) *routeset.Set { return new(routeset.FromTable(st.Routes())) },
			Own: func() []string { return nil }, Routers: func() map[cluster.NodeID]cluster.RouterStatus { return nil }})
		controltest.Propose(t, p, command.CreateApp{By: p.By(ctx), Name: "dns"})
		controltest.Propose(t, p, command.CreateApp{By: p.By(ctx), Name: "game"})
		_, tcp := m.OpenPort(ctx, "dns", 5353, in)
		_, udp := m.OpenUDPPort(ctx, "dns", 5353, in)
		if err := errors.Join(tcp, udp, m.ClosePort(ctx, "dns", 5353)); err != nil {
			t.Fatal(err)
		}
		if table := p.Store.State().Routes(); len(table.Ports) != 0 || len(table.UDPPorts) != 1 {
			t.Errorf("TCP: %v, UDP: %v", table.Ports, table.UDPPorts)
		}
		for port, code := range map[int]string{5353: "port_taken", 443: "port_reserved", 7443: "port_reserved"} {
			_, err := m.OpenUDPPort(ctx, "game", port, in)
			controltest.WantError(t, err, cluster.KindConflict, code)
		}
		d := p.Store.State().Draft(100)
		d.PutNode(cluster.Node{ID: "old", Name: "old", Router: true, FeatureLevel: cluster.LevelRouting - 1})
		err := command.CheckLevel(d.State(), command.SetPorts{Ports: []cluster.PublicPort{{UDP: true}}})
		controltest.WantError(t, err, cluster.KindConflict, "upgrade")
	})
}
