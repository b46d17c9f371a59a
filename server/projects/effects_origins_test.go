package projects_test

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func TestARollbackKeepsTheMountOfAJob(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const file = "services: {web: {image: app, volumes: ['one:/data']}}"
		h.Apply(file)
		h.Change(h.Client.SetJob(t.Context(), "shop-web", "report", api.SetJob{Command: "exit 0", Cron: "@yearly"}))
		h.Propose(command.AttachVolume{By: control.Platform(), App: "shop-web", Name: "one", Process: "report", Path: "/data", Share: true})
		for _, added := range []string{"", ", 'two:/more'"} { // a change of the mounts records the earlier ones
			h.Apply(strings.Replace(file, "']", "'"+added+"], command: other", 1))
			h.Change(h.Client.Rollback(t.Context(), "shop-web", api.Rollback{To: 1}))
			if got := h.Server.Store.State().MountsOf("shop-web", "report"); len(got) != 1 {
				t.Errorf("the job has the mounts %v", got)
			}
		}
	})
}

func TestACloneGetsItsOwnLoginInASharedVariable(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply("services:\n  web: {image: app, depends_on: [db]}\n" + servertest.CommittedDatabase)
		h.Must(h.Share("shop", "QUEUE="+h.ConfigOf("shop-web")["REDIS_URL"]))
		h.CloneProject(api.CloneProject{From: "shop", Environment: "staging", Inherit: []string{"QUEUE"}})
		h.WantConfig("shop-staging-web", "QUEUE="+h.ConfigOf("shop-staging-web")["REDIS_URL"])
	})
}

func TestThePreviewOfAnUnlinkNamesTheSharedValue(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply("services:\n  web: {image: app, depends_on: [db]}\n" + servertest.CommittedDatabase)
		h.Must(h.Share("shop", "REDIS_URL=redis://other.example.com"))
		p, err := h.Client.Preview(t.Context(), "shop-web", api.PreviewRequest{Unlink: "shop-db"})
		h.Must(err)
		if !strings.Contains(strings.Join(p.Warnings, "\n"), "gets the shared REDIS_URL") {
			t.Errorf("warnings: %q", p.Warnings)
		}
	})
}

func TestAPromotionKeepsTheSizeOfACommandAndNeedsTheFirstApply(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithTags(t), t.Context()
		const file = "services: {web: {image: 'app:1', ports: ['80'], mem_limit: 32m}}"
		h.Apply("name: staging\n" + strings.Replace(file, "app:1", "app:2", 1))
		h.Must(h.ApplySteps(h.Translate(file), 1))
		h.WantError(servertest.ErrorOf(h.Client.Promote(ctx, "shop-web", api.Promote{From: "staging-web"}, nil)), cluster.KindConflict, "Compose file")
		h.Apply(file)
		h.Propose(command.AdjustProcess{By: control.Platform(), App: "shop-web", Type: "web", Settings: cluster.ManualSettings{MemoryBytes: 128 << 20}})
		h.Must(servertest.ErrorOf(h.Client.Promote(ctx, "shop-web", api.Promote{From: "staging-web"}, nil)))
		if got := h.CurrentRelease("shop-web").Processes["web"].MemoryBytes; got != 128<<20 {
			t.Errorf("web has %d MiB", got>>20)
		}
	})
}

func TestAnAppLeavesAProtectedProjectOnlyAfterUnprotect(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.CreateApp("solo")
		h.Must(servertest.ErrorOf(h.Client.CreateProject(ctx, api.CreateProject{Name: "shop", Adopt: []cluster.AppName{"solo"}})))
		h.Must(servertest.ErrorOf(h.Client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		servertest.WantKind(t, servertest.ErrorOf(h.Client.UpdateProject(ctx, "shop", api.UpdateProject{Remove: "solo"})), cluster.KindConflict, "protected")
	})
}

func TestALinksVariableCountsAfterARollbackHasRestoredIt(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		const without = "services:\n  web: {image: app}\n" + servertest.CommittedDatabase
		h.Apply(strings.Replace(without, "app}", "app, depends_on: [db]}", 1))
		h.Configure("shop-web", "QUEUE_HOST=shop-db.internal")
		h.Apply(without)
		h.Change(h.Client.Rollback(t.Context(), "shop-web", api.Rollback{}))
		if plan, text := h.Plan(h.Translate(without)); plan.Effects.OfKind(effect.DetachesData) == nil {
			t.Errorf("the plan removes REDIS_URL without an effect: %s", text)
		}
	})
}
