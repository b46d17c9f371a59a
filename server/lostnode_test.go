package server

import (
	"context"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

// withLostReplica runs test on a cluster that lost the node of a replica of the app blog. The replica was replaced and
// told to stop, which its node cannot confirm.
func withLostReplica(t *testing.T, test func(t *testing.T, h, lost *host)) {
	inBubble(t, func(t *testing.T) {
		g := newGroup(t, 3)
		leader, followers := g.leader()
		h, lost := g[leader], g[followers[0]]
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		h.scaleTo("blog", 3)
		if _, err := h.settle("blog"); err != nil {
			t.Fatal(err)
		}
		h.setSchedule(g[followers[1]], cluster.ScheduleCordoned) // leaves only h for new replicas
		lost.stopAgent()
		h.await("the lost replica is replaced", func() bool {
			on := h.server.Store.State().AllocationsOn(lost.server.Self)
			return len(on) == 1 && on[0].Desired == cluster.DesiredStop && on[0].Live() && h.agent.running("blog") == 2
		})
		test(t, h, lost)
	})
}

func (h *host) setSchedule(node *host, s cluster.NodeSchedule) {
	h.t.Helper()
	if _, err := h.client.UpdateNode(h.t.Context(), string(node.server.Self), api.UpdateNode{Schedule: s}); err != nil {
		h.t.Fatal(err)
	}
}

func (h *host) drainAndWatch(node *host) (*news, error) {
	h.t.Helper()
	h.setSchedule(node, cluster.ScheduleDraining)
	ctx, cancel := context.WithTimeout(h.t.Context(), longEnough)
	defer cancel()
	n := &news{}
	return n, h.client.WatchDrain(ctx, string(node.server.Self), n.add)
}

func TestLostNodeDoesNotBlockRestartOrScale(t *testing.T) {
	withLostReplica(t, func(t *testing.T, h, lost *host) {
		if err := h.client.Restart(t.Context(), "blog", api.Restart{}); err != nil {
			t.Fatal(err)
		}
		for _, quantity := range []int{3, 4, 0} {
			h.scaleTo("blog", quantity)
			n, err := h.settle("blog")
			if err != nil || h.agent.running("blog") != quantity {
				t.Fatalf("%d of %d replicas run: %v\n%s", h.agent.running("blog"), quantity, err, n)
			}
			contains(t, n.String(), "node "+lost.name+" is down and may still run 1 old replica")
		}
		lost.startAgent()
		h.await("the node stops its replica", func() bool { return len(h.server.Store.State().AllocationsOn(lost.server.Self)) == 0 })
		if n, err := h.settle("blog"); err != nil || strings.Contains(n.String(), "is down") {
			t.Errorf("after the node returned: %v\n%s", err, n)
		}
	})
}

func TestLostNodeDoesNotBlockItsDrain(t *testing.T) {
	withLostReplica(t, func(t *testing.T, h, lost *host) {
		n, err := h.drainAndWatch(lost)
		if err != nil || strings.Contains(n.String(), "is empty") {
			t.Fatalf("%v\n%s", err, n)
		}
		contains(t, n.String(), "node "+lost.name+" is down and may still run 1 old replica")
	})
}

func TestLostNodeDoesNotHideThatADrainLacksRoom(t *testing.T) {
	withLostReplica(t, func(t *testing.T, h, _ *host) {
		_, err := h.drainAndWatch(h)
		wantKind(t, err, cluster.KindUnplaceable, "drain")
	})
}

func TestLostNodeDoesNotHideThatADeployLacksRoom(t *testing.T) {
	withLostReplica(t, func(t *testing.T, h, _ *host) {
		h.setSchedule(h, cluster.ScheduleCordoned)
		_, n, _ := h.deploy("blog", procfile("web: ok\n")) // times out
		contains(t, n.String(), "the rollout times out in 3m")
	})
}
