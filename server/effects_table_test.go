package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster/effect"
)

func TestTheStoreFindsTheResizeThatAPlanShows(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		const file = "services:\n" + committedDatabase
		if plan, _ := h.plan(h.translate(file)); plan.Effects != nil {
			t.Errorf("a new database has the effects %v", plan.Effects)
		}
		h.apply(file)
		plan, _ := h.plan(h.translate(strings.Replace(file, "plan: tiny", "plan: small, standby: async", 1)))
		if len(plan.Effects.OfKind(effect.Resizes)) != 2 {
			t.Errorf("the plan has the effects %v", plan.Effects)
		}
		h.apply(strings.Replace(file, "plan: tiny", "plan: small", 1))
		p, err := h.client.Preview(t.Context(), "shop-db", api.PreviewRequest{Rollback: &api.Rollback{To: 1}})
		if h.must(err); !p.Effects.Covers(plan.Effects[0]) {
			t.Errorf("the return to the former plan has the effects %v", p.Effects)
		}
	})
}
