package server

import (
	"context"
	"slices"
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
		h.scale("blog", "web", 3)
		h.mustSettle("blog")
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
			h.scale("blog", "web", quantity)
			n, err := h.settle("blog")
			if err != nil || h.agent.running("blog") != quantity {
				t.Fatalf("%d of %d replicas run: %v\n%s", h.agent.running("blog"), quantity, err, n)
			}
			contains(t, n.String(), "node "+lost.name+" is down and may still run 1 container")
			for a := range h.server.Store.State().ReplicasOf("blog") {
				if a.Desired == cluster.DesiredRun && a.Generation == 0 {
					t.Errorf("%s was not restarted", a.Instance())
				}
			}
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
		if err != nil {
			t.Fatalf("%v\n%s", err, n)
		}
		contains(t, n.String(), "node "+lost.name+" is down and may still run 1 container")
		contains(t, n.last().Text, "is drained")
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
		_, n, err := h.deploy("blog", procfile("web: ok\n"))
		if err == nil {
			t.Error("the deploy succeeded without room")
		}
		contains(t, n.String(), "the rollout times out in 3m")
	})
}

// loseAgent stops the agent of a single-node cluster, and waits until the node is down.
func (h *host) loseAgent() {
	h.t.Helper()
	h.stopAgent()
	h.await("the node is down", func() bool { return h.server.Store.State().NodeLost(h.server.Self) })
}

func TestLostNodeDoesNotCountAsRunning(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		h.scale("blog", "web", 2)
		h.mustSettle("blog")
		h.loseAgent()
		h.scale("blog", "web", 1)
		_, err := h.settle("blog")
		contains(t, wantKind(t, err, cluster.KindUnplaceable, "unplaceable").Reason, "down")
		_, err = h.drainAndWatch(h)
		contains(t, wantKind(t, err, cluster.KindUnplaceable, "drain").Hint, "they start elsewhere")
	})
}

func TestLostNodeDoesNotReleaseItsVolume(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newGroup(t, 3)[0]
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		h.giveVolume("data")
		h.mustSettle("blog")
		h.loseAgent()
		_, err := h.settle("blog")
		contains(t, wantKind(t, err, cluster.KindUnplaceable, "unplaceable").Reason, "down")
		h.scale("blog", "web", 0)
		h.mustSettle("blog")
		_, err = h.client.Scale(t.Context(), "blog", api.Scale{Changes: []api.ScaleChange{{Type: "web", Quantity: 1}}})
		contains(t, wantKind(t, err, cluster.KindUnplaceable, "unplaceable").Reason, "volume data is on "+h.name)
		if all := slices.Collect(h.server.Store.State().ReplicasOf("blog")); len(all) != 1 || all[0].Node != h.server.Self {
			t.Errorf("replicas: %v, want only the one on the lost node", all)
		}
	})
}

func TestLostNodeDoesNotBlockItsDrainWithARun(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		if _, err := h.client.StartRun(t.Context(), "blog", api.StartRun{Command: []string{"hang"}}); err != nil {
			t.Fatal(err)
		}
		h.loseAgent()
		h.scale("blog", "web", 0)
		n, err := h.drainAndWatch(h)
		if err != nil {
			t.Fatalf("%v\n%s", err, n)
		}
		contains(t, n.String(), "may still run 2 containers")
	})
}

func TestLostNodeDoesNotStallAnApplySilently(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		p := h.translate(`
services:
  migrate: {image: "web:1", command: hang}
  web: {image: "web:1", depends_on: {migrate: {condition: service_completed_successfully}}}
`)
		plan, _ := h.plan(p)
		if err := h.applySteps(p, 1); err != nil {
			t.Fatal(err)
		}
		app, n, ended := plan.Services[0].App, &news{}, make(chan error, 1)
		go func() {
			_, err := h.client.ApplyService(ctx, app, api.ApplyService{Project: p.Name, Service: p.Services[0]}, n.add)
			ended <- err
		}()
		h.await("the run starts", func() bool { return strings.Contains(n.String(), "Running migrate") })
		h.loseAgent()
		h.await("the warning", func() bool { return strings.Contains(n.String(), "which is down; to cancel the run") })
		for a := range h.server.Store.State().AllocationsOf(app) {
			if err := h.client.StopRun(ctx, app, a.Instance()); err != nil {
				t.Fatal(err)
			}
		}
		wantKind(t, <-ended, cluster.KindRolloutFailed, "job_failed")
	})
}

func TestLostNodeHasNoHealthyReplicas(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		check := func(healthy int) {
			t.Helper()
			if app, err := h.client.App(ctx, "blog"); err != nil || app.Healthy != healthy {
				t.Errorf("App = %+v, %v; want %d healthy", app, err, healthy)
			}
			if page, err := h.client.AppSummaries(ctx, api.AppQuery{}); err != nil || page.Items[0].Healthy != healthy {
				t.Errorf("AppSummaries = %+v, %v; want %d healthy", page, err, healthy)
			}
			if list, err := h.client.Processes(ctx, "blog"); err != nil || list.Allocations[0].NodeDown != (healthy == 0) {
				t.Errorf("Processes = %+v, %v; want %d healthy", list, err, healthy)
			}
			if node, err := h.client.Node(ctx, h.name); err != nil || node.Replicas[0].NodeDown != (healthy == 0) {
				t.Errorf("Node = %+v, %v; want %d healthy", node, err, healthy)
			}
		}
		check(1)
		h.loseAgent()
		check(0)
		h.startAgent()
		h.await("the node is up", func() bool { return !h.server.Store.State().NodeLost(h.server.Self) })
		h.mustSettle("blog")
		check(1)
	})
}

func TestLostNodeSubtractsADatabaseOnce(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.agent.disk.with(func() { h.agent.disk.dump = "all files" }) // makes the stub run database scripts
		if _, err := h.client.CreateService(ctx, api.CreateService{Kind: "valkey", Name: "db"}, nil); err != nil {
			t.Fatal(err)
		}
		h.loseAgent()
		if app, err := h.client.App(ctx, "db"); err != nil || app.Healthy != 0 || app.WriteError != "its node is down" {
			t.Errorf("App = %+v, %v; want 0 healthy and a write error", app, err)
		}
	})
}
