package mesh

import (
	"testing"

	"paas/cluster"
	"paas/cluster/routeset"
)

func TestOlderRoutersServeNoHostWithPaths(t *testing.T) {
	up := []cluster.Upstream{{Allocation: "a"}}
	plain := routeset.FromTable(&cluster.RouteTable{Routes: []cluster.Route{
		{Host: "a.test", App: "shop", Upstreams: up}, {Host: "b.test", App: "shop", Upstreams: up}}})
	shared := plain.With("api", &cluster.AppRoutes{App: "api", Routes: []cluster.Route{{Host: "a.test", Path: "/api", App: "api", Upstreams: up}}})
	for level, wants := range map[int][]string{
		cluster.LevelRouting - 1: {"a.test b.test ", "b.test ", "a.test b.test "},
		cluster.LevelRouting:     {"a.test b.test ", "a.test a.test/api b.test ", "a.test b.test "},
	} {
		e, decoder := newEncoder(Hello{Deltas: true, Node: cluster.Node{FeatureLevel: level}}), Decoder{}
		for i, set := range []routeset.Set{plain, shared, shared.With("api", nil)} {
			messages, err := e.Encode(Desired{Routes: &set})
			if err != nil {
				t.Fatal(err)
			}
			d, err := decoder.Decode(messages[0])
			if err != nil {
				t.Fatal(err)
			}
			served := ""
			for _, rt := range d.Routes.Table().Routes {
				if len(rt.Upstreams) > 0 {
					served += string(rt.Host) + rt.Path + " "
				}
			}
			if served != wants[i] {
				t.Errorf("level %d, table %d: the router serves %q, want %q", level, i, served, wants[i])
			}
		}
	}
}
