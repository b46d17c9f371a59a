package integration

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func TestAHangShowsInTheStatusAndReachesTheNode(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		a := h.Server.Store.State().Member("blog", cluster.ProcessWeb)
		for _, tt := range []struct {
			hung    []cluster.AllocationID
			status  api.AppStatus
			restart string
		}{{[]cluster.AllocationID{a.ID}, api.AppIsNotResponding, a.Observed.ContainerID}, {nil, api.AppIsHealthy, ""}} {
			h.Agent.SetRouterStatus(cluster.RouterStatus{Hung: tt.hung})
			time.Sleep(45 * time.Second)
			synctest.Wait()
			if info, err := h.Client.App(t.Context(), "blog"); err != nil || info.Status() != tt.status {
				t.Fatalf("%+v, %v; want %s", info, err, tt.status)
			}
			d, _, err := h.Server.Components().Fleet.Assigner().DesiredFor(h.Server.Store.State(), a.Node)
			if err != nil || d.Assignments.Assignments[0].Hung != tt.restart {
				t.Fatalf("%+v, %v; want a restart of %q", d.Assignments, err, tt.restart)
			}
		}
	})
}

func TestAStopWithOpenRequestsIsAnEvent(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		st := h.Server.Store.State()
		id := st.Member("blog", cluster.ProcessWeb).ID
		cuts := []cluster.Cut{{ID: id, Requests: 2, Drain: time.Minute}}
		plan := cluster.Plan{Index: st.Index(), Stop: []cluster.AllocationID{id}, Cuts: slices.Repeat(cuts, 2)}
		if _, err := h.Server.Store.Propose(t.Context(), command.ApplyPlan{By: control.Platform(), Plan: plan}); err != nil {
			t.Fatal(err)
		}
		var texts []string
		for e := range h.Server.Store.State().EventsSince(st.Index()) {
			if e.Action == "instance.cut" {
				texts = append(texts, e.Text)
			}
		}
		if !slices.Equal(texts, []string{cuts[0].Describe("web.1")}) {
			t.Errorf("events: %q", texts)
		}
	})
}

func TestAHungServiceIsNotRestartedWhileItsDependencyIsDown(t *testing.T) {
	for stopped, want := range map[cluster.AppName]cluster.AppName{"shop-db": "shop-db", "shop-worker": ""} {
		servertest.RunInBubble(t, string(stopped), func(t *testing.T) {
			h := servertest.NewHost(t)
			h.Apply(`services: {web: {image: x, ports: ["80"], depends_on: [db]}, db: {image: x, expose: ["5432"]},
  worker: {image: x, expose: ["9000"]}}`)
			h.Must(servertest.ErrorOf(h.Client.Stop(t.Context(), stopped, api.Stop{})))
			id := h.Server.Store.State().Member("shop-web", cluster.ProcessWeb).ID
			h.Agent.SetRouterStatus(cluster.RouterStatus{Hung: []cluster.AllocationID{id}})
			time.Sleep(45 * time.Second)
			synctest.Wait()
			a, err := h.Server.Store.State().Allocation(id)
			h.Must(err)
			if !a.Hung() || a.Hang.Database != want || a.Hang.Restart != (want == "") {
				t.Errorf("the hang is %+v", a.Hang)
			}
		})
	}
}
