package server

import (
	"fmt"
	"testing"

	"paas/api"
)

func TestAnApplyDoesNotSplitAdditionalDatabases(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		const databases = "services:\n  db: {x-paas: {managed: {kind: postgres, plan: tiny}}}\n  other: {x-paas: {managed: {kind: postgres, plan: tiny}}}\n"
		h.apply(databases + "  web: {image: web, command: ok, depends_on: [db]}")
		h.change(h.client.Link(ctx, "shop-web", api.CreateLink{To: "shop-db", Databases: []string{"queue"}}))
		moved := databases + "  web: {image: web, command: ok, depends_on: [other]}"
		plan, err := h.client.PlanProject(ctx, h.translate(moved))
		h.must(err)
		contains(t, fmt.Sprint(plan.Refusals), "QUEUE_DATABASE_URL would stay with shop-db", "paas link shop-web shop-other --replace")
		h.change(h.client.Link(ctx, "shop-web", api.CreateLink{To: "shop-other", Replace: true}))
		h.apply(moved)
		whole, _ := h.printedLogin("shop-other")
		h.wantConfig("shop-web", "DATABASE_URL="+whole, "QUEUE_DATABASE_URL="+whole+"_queue")
	})
}
