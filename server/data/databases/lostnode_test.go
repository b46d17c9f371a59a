package databases

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/deploy"
	"paas/store/command"
)

const primaryNode, standbyNode cluster.NodeID = "0000000000000001", "0000000000000002"

// newUnsyncedPair returns the manager of a database db whose standby never catches up, and whose upgrade never ends.
func newUnsyncedPair(t *testing.T) *Manager {
	p, by := controltest.New(t), control.Platform()
	postgres := cluster.Service{Kind: "postgres", Version: "17", Port: 5432}
	process := cluster.Process{MemoryBytes: 64 << 20}
	controltest.Propose(t, p,
		command.RegisterNode{By: by, Node: cluster.Node{ID: primaryNode, Name: "h1", Zone: "a", Apps: true}},
		command.RegisterNode{By: by, Node: cluster.Node{ID: standbyNode, Name: "h2", Zone: "b", Apps: true}},
		command.CreateService{By: by, Name: "db", Path: "/data", Service: postgres, Node: primaryNode},
		command.CreateService{By: by, Name: "next", Path: "/data", Service: postgres, Node: standbyNode})
	made := controltest.Propose(t, p, command.CreateRelease{By: by, App: "db", Description: "Deploy",
		Image:     cluster.Image{Repository: "apps/db", Digest: "sha256:" + strings.Repeat("0", 64)},
		Processes: map[cluster.ProcessType]cluster.Process{postgres.Process(): process, postgres.Standby(): process}})
	live := []cluster.DeploymentUpdate{{ID: made.Deployment, State: cluster.DeploymentSucceeded}}
	controltest.Propose(t, p, command.ApplyPlan{By: by, Plan: cluster.Plan{Deployments: live}},
		command.SetStandby{By: by, App: "db", Node: standbyNode},
		command.BeginUpgrade{By: by, App: "db", New: "next"})
	return New(p, Config{Deployer: &deploy.Deployer{Plane: p}})
}

func TestWaitsNameTheNodeThatIsDown(t *testing.T) {
	for name, c := range map[string]struct {
		wait     func(*Manager, context.Context, *control.Report, cluster.AppName) error
		down     cluster.NodeID
		warnings int
	}{
		"sync without the primary":    {(*Manager).awaitInSync, primaryNode, 2},
		"sync without the standby":    {(*Manager).awaitInSync, standbyNode, 2},
		"upgrade without the primary": {(*Manager).awaitUpgradeEnd, primaryNode, 2},
		"upgrade without the standby": {(*Manager).awaitUpgradeEnd, standbyNode, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newUnsyncedPair(t)
				var output string
				ctx, cancel := context.WithCancel(t.Context())
				ended := make(chan error, 1)
				go func() { ended <- c.wait(m, ctx, control.NewReport(func(p api.Progress) { output += p.Text }), "db") }()
				for _, state := range []cluster.NodeState{cluster.NodeDown, cluster.NodeUp, cluster.NodeDown} { // two outages
					controltest.Propose(t, m.Plane, command.SetNodeState{By: control.Platform(), ID: c.down, State: state})
					time.Sleep(3 * time.Second)
				}
				cancel()
				if err := <-ended; !errors.Is(err, context.Canceled) {
					t.Errorf("the wait ended early: %v", err)
				}
				if n := strings.Count(output, "waiting for node "+control.NodeName(m.Store.State(), c.down)); n != c.warnings {
					t.Errorf("%d warnings, want %d: %s", n, c.warnings, output)
				}
			})
		})
	}
}
