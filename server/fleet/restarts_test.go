package fleet

import (
	"testing"
	"testing/synctest"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

const restartingNode cluster.NodeID = "aaaaaaaaaaaaaaaa"

// restarting returns a fleet whose only node has announced a restart and fallen silent. hello connects a process.
func restarting(t *testing.T) (node func() *cluster.Node, hello func(process string)) {
	p := controltest.New(t)
	f := New(p, Config{Welcome: func() mesh.Welcome { return mesh.Welcome{} }})
	controltest.Propose(t, p, command.RaiseFeatureLevel{By: control.Platform(), Level: cluster.FeatureLevel})
	controltest.Run(t, control.Loop{Name: "leases", Run: f.watchLeases})
	hello = func(process string) {
		n := cluster.Node{ID: restartingNode, Name: "a", Zone: "a", Arch: "amd64"}
		if _, err := f.NodeJoined(t.Context(), mesh.Hello{Node: n, Process: process}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
	}
	hello("first")
	if err := f.PlanRestart(t.Context(), restartingNode, "first"); err != nil {
		t.Fatal(err)
	}
	return func() *cluster.Node {
		n, _ := p.Store.State().Node(restartingNode)
		return n
	}, hello
}

func TestRestartingNodeStaysUpUntilItsTimeIsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, _ := restarting(t)
		time.Sleep(cluster.RestartTime - time.Second)
		if n := node(); n.State != cluster.NodeUp {
			t.Fatalf("it is %s during its restart", n.State)
		}
		time.Sleep(3 * time.Second)
		if n := node(); n.State != cluster.NodeDown || n.Restart != nil {
			t.Errorf("it never returned, and is %s with the restart %+v", n.State, n.Restart)
		}
	})
}

func TestNewProcessGetsTheUsualLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, hello := restarting(t)
		hello("first") // as after an election
		if node().Restart == nil {
			t.Fatal("the stopping process has ended its own restart")
		}
		hello("second")
		time.Sleep(mesh.NodeLease)
		if n := node(); n.State != cluster.NodeDown {
			t.Errorf("it is silent, and %s", n.State)
		}
	})
}
