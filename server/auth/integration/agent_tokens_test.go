package integration

import (
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestAnAgentOperatesItsAppAndEventsNameIt(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.CreateApp("blog")
		h.CreateApp("shop")
		maria := h.Invite(api.CreateUser{Name: "maria", Role: cluster.RoleDeveloper})
		admin := h.Client
		h.Client = h.As(h.AgentToken(maria, cluster.RestrictionAgent, "blog"))
		h.MustDeploy("blog", map[string]string{"Procfile": "web: ok\n"})
		h.Change(h.Client.ChangeConfig(ctx, "blog", servertest.Assignments("A=1")))
		servertest.WantKind(t, servertest.ErrorOf(h.Client.ChangeConfig(ctx, "blog", servertest.Assignments("-A"))), cluster.KindForbidden, "agent_scope")
		servertest.WantKind(t, servertest.ErrorOf(h.Client.DeployImage(ctx, "blog", api.DeployImage{Image: "web:1", Config: new(servertest.Assignments("-A"))}, nil)),
			cluster.KindForbidden, "agent_scope")
		h.Change(h.Client.Rollback(ctx, "blog", api.Rollback{To: 1}))
		h.Scale("blog", "web", 2)
		servertest.WantKind(t, servertest.ErrorOf(h.Client.App(ctx, "shop")), cluster.KindForbidden, "role")

		events, err := admin.Events(ctx, "blog", 100)
		h.Must(err)
		if n := len(slices.DeleteFunc(events, func(e cluster.Event) bool { return e.Actor != "maria via coder" })); n < 4 {
			t.Errorf("%d events name the user and the token", n)
		}
		h.Must(servertest.ErrorOf(admin.UpdateUser(ctx, "maria", api.UpdateUser{Role: new(cluster.RoleViewer)})))
		servertest.WantKind(t, h.Client.Restart(ctx, "blog", api.Restart{}), cluster.KindForbidden, "role")
	})
}

func TestAnAgentAppliesAComposeFileButRemovesNothing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Agent.Disk.With(func() { h.Agent.Disk.Dump = "empty" })
		admin := h.Client
		agent := h.As(h.AgentToken(admin, cluster.RestrictionAgent))
		h.Client = agent
		file := strings.Replace(servertest.ShopFile, `x-paas: {tcp: [{port: "16379:6379", allow: [192.0.2.1]}]}`, "", 1)
		file = strings.Replace(file, "services:\n", "services:\n  db:\n    x-paas: {managed: {kind: valkey, plan: tiny}}\n", 1)
		fromDisk := func(text string) api.Project { // only a pasted file is stored
			p := h.Translate(text)
			p.File = nil
			return p
		}
		h.Must(h.ApplySteps(fromDisk(file), 1000))
		file = strings.Replace(file, "hunter2", "hunter3", 1)
		h.Must(h.ApplySteps(fromDisk(file), 1000))
		if plan, text := h.Plan(fromDisk(file)); plan.Changed() {
			t.Fatalf("the plan is not empty: %s", text)
		}

		refused := func(p api.Project, reason string) {
			t.Helper()
			before := h.Server.Store.State().Index()
			_, plan := h.Plan(p)
			if err := h.ApplySteps(p, 1000); err == nil || !strings.Contains(plan, reason) || h.Server.Store.State().Index() != before {
				t.Errorf("want the refusal %q and no change: %v\n%s", reason, err, plan)
			}
		}
		for removed, reason := range map[string]string{"KEY: hunter3, ": "removes variable KEY",
			"domains: [shop.example.com], ": "cannot remove anything", "volumes: [data:/shared]": "at /shared from shop-migrate"} {
			refused(fromDisk(strings.Replace(file, removed, "", 1)), reason)
		}
		pruned := fromDisk(strings.Replace(file, "  db:\n    x-paas: {managed: {kind: valkey, plan: tiny}}\n", "", 1))
		pruned.Prune = true
		refused(pruned, "which cannot remove")

		h.Client = admin
		h.Apply(file)
		h.Client = agent
		refused(fromDisk(strings.Replace(file, "hunter3", "hunter4", 1)), "the stored Compose file")
	})
}
