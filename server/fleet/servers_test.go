package fleet

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control/controltest"
)

func TestTheLeaderKnowsTheListenersAndFlagsOfAllServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := New(controltest.New(t), Config{Welcome: func() mesh.Welcome { return mesh.Welcome{} }})
		for _, step := range []struct{ node, listener, network, want string }{
			{"a", ":2201", "", ":2201"},
			{"b", ":2202", "host", ":2201 :2202 --build-network"},
			{"b", ":2203", "", ":2201 :2203"},
			{"c", ":2204", "host", ":2201 :2203"}, // an agent
		} {
			id := cluster.NodeID(restartingNode[:len(restartingNode)-1]) + cluster.NodeID(step.node)
			n := cluster.Node{ID: id, Name: step.node, Zone: "a", Arch: "amd64", Server: step.node != "c"}
			_, err := f.NodeJoined(t.Context(), mesh.Hello{Node: n, Server: &mesh.ServerReport{Listeners: []string{step.listener},
				Flags: map[string]string{"--build-network": step.network, "--offer": "[]"}}})
			got := append(slices.Sorted(slices.Values(f.ServerListeners())), f.DifferingFlags()...)
			if err != nil || strings.Join(got, " ") != step.want {
				t.Errorf("after %+v: got %v, %v", step, got, err)
			}
		}
	})
}
