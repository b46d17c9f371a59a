package projects_test

import (
	"fmt"
	"testing"

	"paas/api"
	"paas/server/servertest"
)

func TestAnApplyDoesNotSplitAdditionalDatabases(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		const databases = "services:\n  db: {x-paas: {managed: {kind: postgres, plan: tiny}}}\n  other: {x-paas: {managed: {kind: postgres, plan: tiny}}}\n"
		h.Apply(databases + "  web: {image: web, command: ok, depends_on: [db]}")
		h.Change(h.Client.Link(ctx, "shop-web", api.CreateLink{To: "shop-db", Databases: []string{"queue"}}))
		moved := databases + "  web: {image: web, command: ok, depends_on: [other]}"
		plan, err := h.Client.PlanProject(ctx, h.Translate(moved))
		h.Must(err)
		servertest.WantText(t, fmt.Sprint(plan.Refusals), "QUEUE_DATABASE_URL would stay with shop-db", "paas links add shop-web shop-other --replace")
		h.Change(h.Client.Link(ctx, "shop-web", api.CreateLink{To: "shop-other", Replace: true}))
		h.Apply(moved)
		whole, _ := h.PrintedLogin("shop-other")
		h.WantConfig("shop-web", "DATABASE_URL="+whole, "QUEUE_DATABASE_URL="+whole+"_queue")
	})
}
