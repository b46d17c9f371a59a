package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
	"paas/store/command"
)

func TestARollbackKeepsTheMountOfAJob(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const file = "services: {web: {image: app, volumes: ['one:/data']}}"
		h.apply(file)
		h.change(h.client.SetJob(t.Context(), "shop-web", "report", api.SetJob{Command: "exit 0", Cron: "@yearly"}))
		h.propose(command.AttachVolume{By: control.Platform(), App: "shop-web", Name: "one", Process: "report", Path: "/data", Share: true})
		for _, added := range []string{"", ", 'two:/more'"} { // a change of the mounts records the earlier ones
			h.apply(strings.Replace(file, "']", "'"+added+"], command: other", 1))
			h.change(h.client.Rollback(t.Context(), "shop-web", api.Rollback{To: 1}))
			if got := h.server.Store.State().MountsOf("shop-web", "report"); len(got) != 1 {
				t.Errorf("the job has the mounts %v", got)
			}
		}
	})
}

func TestACloneGetsItsOwnLoginInASharedVariable(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		h.apply("services:\n  web: {image: app, depends_on: [db]}\n" + committedDatabase)
		h.must(h.share("shop", "QUEUE="+h.configOf("shop-web")["REDIS_URL"]))
		h.clone(api.CloneProject{From: "shop", Environment: "staging", Inherit: []string{"QUEUE"}})
		h.wantConfig("shop-staging-web", "QUEUE="+h.configOf("shop-staging-web")["REDIS_URL"])
	})
}

func TestThePreviewOfAnUnlinkNamesTheSharedValue(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		h.apply("services:\n  web: {image: app, depends_on: [db]}\n" + committedDatabase)
		h.must(h.share("shop", "REDIS_URL=redis://other.example.com"))
		p, err := h.client.Preview(t.Context(), "shop-web", api.PreviewRequest{Unlink: "shop-db"})
		if h.must(err); !strings.Contains(strings.Join(p.Warnings, "\n"), "gets the shared REDIS_URL") {
			t.Errorf("warnings: %q", p.Warnings)
		}
	})
}

func TestAPromotionKeepsTheSizeOfACommandAndNeedsTheFirstApply(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithTags(t), t.Context()
		const file = "services: {web: {image: 'app:1', ports: ['80'], mem_limit: 32m}}"
		h.apply("name: staging\n" + strings.Replace(file, "app:1", "app:2", 1))
		h.must(h.applySteps(h.translate(file), 1))
		h.wantError(errorOf(h.client.Promote(ctx, "shop-web", api.Promote{From: "staging-web"}, nil)), cluster.KindConflict, "Compose file")
		h.apply(file)
		h.propose(command.AdjustProcess{By: control.Platform(), App: "shop-web", Type: "web", Settings: cluster.ManualSettings{MemoryBytes: 128 << 20}})
		h.must(errorOf(h.client.Promote(ctx, "shop-web", api.Promote{From: "staging-web"}, nil)))
		if got := h.currentRelease("shop-web").Processes["web"].MemoryBytes; got != 128<<20 {
			t.Errorf("web has %d MiB", got>>20)
		}
	})
}

func TestAnAppLeavesAProtectedProjectOnlyAfterUnprotect(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.createApp("solo")
		h.must(errorOf(h.client.CreateProject(ctx, api.CreateProject{Name: "shop", Adopt: []cluster.AppName{"solo"}})))
		h.must(errorOf(h.client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		wantKind(t, errorOf(h.client.UpdateProject(ctx, "shop", api.UpdateProject{Remove: "solo"})), cluster.KindConflict, "protected")
	})
}

func TestALinksVariableCountsAfterARollbackHasRestoredIt(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		const without = "services:\n  web: {image: app}\n" + committedDatabase
		h.apply(strings.Replace(without, "app}", "app, depends_on: [db]}", 1))
		h.configure("shop-web", "QUEUE_HOST=shop-db.internal")
		h.apply(without)
		h.change(h.client.Rollback(t.Context(), "shop-web", api.Rollback{}))
		if plan, text := h.plan(h.translate(without)); plan.Effects.OfKind(effect.DetachesData) == nil {
			t.Errorf("the plan removes REDIS_URL without an effect: %s", text)
		}
	})
}
