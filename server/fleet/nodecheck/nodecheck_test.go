package nodecheck

import (
	"context"
	"testing"
	"testing/synctest"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestFailedTestIsAResultAndAnUntestedNodeIsAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		controltest.Propose(t, p, command.RegisterNode{By: control.Platform(),
			Node: cluster.Node{ID: "000000000000000a", Name: "h2", Zone: "a", State: cluster.NodeUp}})
		var failure error
		s := New(p, Config{CheckHost: func(context.Context, cluster.NodeID) ([]mesh.HostCheck, error) {
			return []mesh.HostCheck{{Check: "links", State: mesh.CheckFailed}}, failure
		}})
		if got, err := s.CheckNode(t.Context(), "h2"); err != nil || got.Node != "h2" || len(got.Checks) != 1 {
			t.Errorf("got %+v, %v", got, err)
		}
		for code, cause := range map[string]error{"upgrade": cluster.NotFound("method", "unknown method"), "node": mesh.ErrGone} {
			failure = cause
			_, err := s.CheckNode(t.Context(), "h2")
			controltest.WantError(t, err, cluster.KindConflict, code)
		}
	})
}
