//go:build slow

package integration

import (
	"context"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// withLostReplica runs test on a cluster that lost the node of a replica of the app blog. The replica was replaced and
// told to stop, which its node cannot confirm.
func withLostReplica(t *testing.T, test func(t *testing.T, h, lost *servertest.Host)) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		leader, followers := g.Leader()
		h, lost := g[leader], g[followers[0]]
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.Scale("blog", "web", 3)
		h.MustSettle("blog")
		setSchedule(h, g[followers[1]], cluster.ScheduleCordoned) // leaves only h for new replicas
		lost.StopAgent()
		h.Await("the lost replica is replaced", func() bool {
			on := h.Server.Store.State().AllocationsOn(lost.Server.Self)
			return len(on) == 1 && on[0].Desired == cluster.DesiredStop && on[0].Live() && h.Agent.Running("blog") == 2
		})
		test(t, h, lost)
	})
}

func setSchedule(h *servertest.Host, node *servertest.Host, s cluster.NodeSchedule) {
	h.T.Helper()
	if _, err := h.Client.UpdateNode(h.T.Context(), string(node.Server.Self), api.UpdateNode{Schedule: s}); err != nil {
		h.T.Fatal(err)
	}
}

func drainAndWatch(h *servertest.Host, node *servertest.Host) (*servertest.Progress, error) {
	h.T.Helper()
	setSchedule(h, node, cluster.ScheduleDraining)
	ctx, cancel := context.WithTimeout(h.T.Context(), servertest.LongEnough)
	defer cancel()
	n := &servertest.Progress{}
	return n, h.Client.WatchDrain(ctx, string(node.Server.Self), n.Add)
}

func TestLostNodeDoesNotBlockRestartOrScale(t *testing.T) {
	withLostReplica(t, func(t *testing.T, h, lost *servertest.Host) {
		if err := h.Client.Restart(t.Context(), "blog", api.Restart{}); err != nil {
			t.Fatal(err)
		}
		for _, quantity := range []int{3, 4, 0} {
			h.Scale("blog", "web", quantity)
			n, err := h.Settle("blog")
			if err != nil || h.Agent.Running("blog") != quantity {
				t.Fatalf("%d of %d replicas run: %v\n%s", h.Agent.Running("blog"), quantity, err, n)
			}
			servertest.WantText(t, n.String(), "node "+lost.Name+" is down and may still run 1 container")
			for a := range h.Server.Store.State().ReplicasOf("blog") {
				if a.Desired == cluster.DesiredRun && a.Generation == 0 {
					t.Errorf("%s was not restarted", a.Instance())
				}
			}
		}
		lost.StartAgent()
		h.Await("the node stops its replica", func() bool { return len(h.Server.Store.State().AllocationsOn(lost.Server.Self)) == 0 })
		if n, err := h.Settle("blog"); err != nil || strings.Contains(n.String(), "is down") {
			t.Errorf("after the node returned: %v\n%s", err, n)
		}
	})
}

func TestLostNodeDoesNotBlockItsDrain(t *testing.T) {
	withLostReplica(t, func(t *testing.T, h, lost *servertest.Host) {
		n, err := drainAndWatch(h, lost)
		if err != nil {
			t.Fatalf("%v\n%s", err, n)
		}
		servertest.WantText(t, n.String(), "node "+lost.Name+" is down and may still run 1 container")
		servertest.WantText(t, n.Last().Text, "is drained")
	})
}

func TestLostNodeDoesNotHideThatADrainLacksRoom(t *testing.T) {
	withLostReplica(t, func(t *testing.T, h, _ *servertest.Host) {
		_, err := drainAndWatch(h, h)
		servertest.WantKind(t, err, cluster.KindUnplaceable, "drain")
	})
}

func TestLostNodeDoesNotHideThatADeployLacksRoom(t *testing.T) {
	withLostReplica(t, func(t *testing.T, h, _ *servertest.Host) {
		setSchedule(h, h, cluster.ScheduleCordoned)
		_, n, err := h.Deploy("blog", servertest.Procfile("web: ok\n"))
		if err == nil {
			t.Error("the deploy succeeded without room")
		}
		servertest.WantText(t, n.String(), "the rollout times out in 3m")
	})
}

// loseAgent stops the agent of a single-node cluster, and waits until the node is down.
func loseAgent(h *servertest.Host) {
	h.T.Helper()
	h.StopAgent()
	h.Await("the node is down", func() bool { return h.Server.Store.State().NodeLost(h.Server.Self) })
}

func TestLostNodeDoesNotCountAsRunning(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.Scale("blog", "web", 2)
		h.MustSettle("blog")
		loseAgent(h)
		h.Scale("blog", "web", 1)
		_, err := h.Settle("blog")
		servertest.WantText(t, servertest.WantKind(t, err, cluster.KindUnplaceable, "unplaceable").Reason, "down")
		_, err = drainAndWatch(h, h)
		servertest.WantText(t, servertest.WantKind(t, err, cluster.KindUnplaceable, "drain").Hint, "they start elsewhere")
	})
}

func TestLostNodeDoesNotReleaseItsVolume(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewGroup(t, 3)[0]
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.GiveVolume("data")
		h.MustSettle("blog")
		loseAgent(h)
		_, err := h.Settle("blog")
		servertest.WantText(t, servertest.WantKind(t, err, cluster.KindUnplaceable, "unplaceable").Reason, "down")
		h.Scale("blog", "web", 0)
		h.MustSettle("blog")
		_, err = h.Client.Scale(t.Context(), "blog", api.Scale{Changes: []api.ScaleChange{{Type: "web", Quantity: 1}}})
		servertest.WantText(t, servertest.WantKind(t, err, cluster.KindUnplaceable, "unplaceable").Reason, "volume data is on "+h.Name)
		if all := slices.Collect(h.Server.Store.State().ReplicasOf("blog")); len(all) != 1 || all[0].Node != h.Server.Self {
			t.Errorf("replicas: %v, want only the one on the lost node", all)
		}
	})
}

func TestLostNodeDoesNotBlockItsDrainWithARun(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		if _, err := h.Client.StartRun(t.Context(), "blog", api.StartRun{Command: []string{"hang"}}); err != nil {
			t.Fatal(err)
		}
		loseAgent(h)
		h.Scale("blog", "web", 0)
		n, err := drainAndWatch(h, h)
		if err != nil {
			t.Fatalf("%v\n%s", err, n)
		}
		servertest.WantText(t, n.String(), "may still run 2 containers")
	})
}

func TestLostNodeDoesNotStallAnApplySilently(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		p := h.Translate(`
services:
  migrate: {image: "web:1", command: hang}
  web: {image: "web:1", depends_on: {migrate: {condition: service_completed_successfully}}}
`)
		plan, _ := h.Plan(p)
		if err := h.ApplySteps(p, 1); err != nil {
			t.Fatal(err)
		}
		app, n, ended := plan.Services[0].App, &servertest.Progress{}, make(chan error, 1)
		go func() {
			_, err := h.Client.ApplyService(ctx, app, api.ApplyService{Project: p.Name, Service: p.Services[0]}, n.Add)
			ended <- err
		}()
		h.Await("the run starts", func() bool { return strings.Contains(n.String(), "Running migrate") })
		loseAgent(h)
		h.Await("the warning", func() bool { return strings.Contains(n.String(), "which is down; to cancel the run") })
		for a := range h.Server.Store.State().AllocationsOf(app) {
			if err := h.Client.StopRun(ctx, app, a.Instance()); err != nil {
				t.Fatal(err)
			}
		}
		servertest.WantKind(t, <-ended, cluster.KindRolloutFailed, "job_failed")
	})
}

func TestLostNodeHasNoHealthyReplicas(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		check := func(healthy int) {
			t.Helper()
			if app, err := h.Client.App(ctx, "blog"); err != nil || app.Healthy != healthy {
				t.Errorf("App = %+v, %v; want %d healthy", app, err, healthy)
			}
			if page, err := h.Client.AppSummaries(ctx, api.AppQuery{}); err != nil || page.Items[0].Healthy != healthy {
				t.Errorf("AppSummaries = %+v, %v; want %d healthy", page, err, healthy)
			}
			if list, err := h.Client.Processes(ctx, "blog"); err != nil || list.Allocations[0].NodeDown != (healthy == 0) {
				t.Errorf("Processes = %+v, %v; want %d healthy", list, err, healthy)
			}
			if node, err := h.Client.Node(ctx, h.Name); err != nil || node.Replicas[0].NodeDown != (healthy == 0) {
				t.Errorf("Node = %+v, %v; want %d healthy", node, err, healthy)
			}
		}
		check(1)
		loseAgent(h)
		check(0)
		h.StartAgent()
		h.Await("the node is up", func() bool { return !h.Server.Store.State().NodeLost(h.Server.Self) })
		h.MustSettle("blog")
		check(1)
	})
}

func TestLostNodeSubtractsADatabaseOnce(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.Agent.Disk.With(func() { h.Agent.Disk.Dump = "all files" }) // makes the stub run database scripts
		if _, err := h.Client.CreateService(ctx, api.CreateService{Kind: "valkey", Name: "db"}, nil); err != nil {
			t.Fatal(err)
		}
		loseAgent(h)
		if app, err := h.Client.App(ctx, "db"); err != nil || app.Healthy != 0 || app.WriteError != "its node is down" {
			t.Errorf("App = %+v, %v; want 0 healthy and a write error", app, err)
		}
	})
}
