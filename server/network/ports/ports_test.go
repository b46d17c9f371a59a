package ports

import (
	"slices"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/cluster"
	"paas/cluster/routeset"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestOpenAndClosePorts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, ctx := controltest.New(t), t.Context()
		routes := func(st *cluster.State) *routeset.Set { return new(routeset.FromTable(st.Routes())) }
		m := New(p, Config{Routes: routes, Own: func() []string { return []string{"", "0.0.0.0:2222"} },
			Routers: func() map[cluster.NodeID]cluster.RouterStatus { return nil }})
		controltest.Propose(t, p, command.CreateService{By: p.By(ctx), Name: "db", Path: "/data",
			Service: cluster.Service{Kind: "postgres", Version: "17", Port: 5432}})
		for _, port := range []int{15432, 15433} {
			info, err := m.OpenPort(ctx, "db", port, api.OpenPort{Allow: []string{"192.0.2.7"}})
			if want := (cluster.PublicPort{Public: port, Target: 5432, Allow: []string{"192.0.2.7/32"}}); err != nil || !info.Equal(want) {
				t.Fatalf("got %+v, %v", info, err)
			}
		}
		_, err := m.OpenPort(ctx, "db", 2222, api.OpenPort{Allow: []string{"::/0"}})
		controltest.WantError(t, err, cluster.KindConflict, "port_reserved")
		_, err = m.OpenPort(ctx, "db", 5432, api.OpenPort{})
		controltest.WantError(t, err, cluster.KindInvalid, "allow")
		if err := m.ClosePort(ctx, "db", 15432); err != nil {
			t.Fatal(err)
		}
		controltest.WantError(t, m.ClosePort(ctx, "db", 15432), cluster.KindNotFound, "port")
		if all, err := m.Ports(ctx, "db"); err != nil || len(all) != 1 || all[0].Public != 15433 {
			t.Errorf("got %+v, %v", all, err)
		}
	})
}

func TestRoutersThatDoNotServeAPortAreReported(t *testing.T) {
	d := (&cluster.State{}).Draft(1)
	for _, name := range []string{"busy", "fine", "mute", "old"} {
		n := cluster.Node{ID: cluster.NodeID(name), Name: name, Router: true, State: cluster.NodeUp, Version: "1"}
		if name != "old" {
			n.FeatureLevel = cluster.LevelProjects
		}
		d.PutNode(n)
	}
	m := New(nil, Config{Routers: func() map[cluster.NodeID]cluster.RouterStatus {
		return map[cluster.NodeID]cluster.RouterStatus{"busy": {Unbound: map[int]string{2222: "in use"}}, "old": {},
			"fine": {Unbound: map[int]string{3333: "in use"}}}
	}})
	want := []string{"node busy cannot listen on it: in use", "the router of node mute is not reporting its status",
		"node old runs version 1, which does not support public ports; upgrade it"}
	if got := m.describe(d.State(), &cluster.App{Name: "git"}, cluster.PublicPort{Public: 2222}).Problems; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
