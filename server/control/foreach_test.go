package control_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/testutil/scale"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestForEachIgnoresUnrelatedChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		var scans, workers atomic.Int32
		keys := func(st *cluster.State) (ids []cluster.NodeID) {
			scans.Add(1)
			for n := range st.Nodes() {
				ids = append(ids, n.ID)
			}
			return ids
		}
		work := func(context.Context, cluster.NodeID) { workers.Add(1) }
		register := func(i int) command.Command {
			return command.RegisterNode{By: control.Platform(), Node: scale.Node(i)}
		}
		check := func(c command.Command, want int32) {
			t.Helper()
			time.Sleep(time.Second)
			controltest.Propose(t, p, c)
			time.Sleep(time.Second)
			if scans.Load() != want || workers.Load() != want {
				t.Fatalf("after %T: %d scans and %d workers, want %d of each", c, scans.Load(), workers.Load(), want)
			}
		}
		controltest.Propose(t, p, register(0))
		controltest.Run(t, control.Loop{Name: "nodes", Run: func(ctx context.Context) error {
			return control.ForEach(ctx, p, cluster.Diff.NodesChanged, keys, work)
		}})
		check(command.Audit{By: control.Platform(), Action: "test.unrelated", Text: "unrelated"}, 1)
		check(register(1), 2)
	})
}
