package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/deploy"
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

func TestNoConfirmationCoversANewVolumeAtADroppedMount(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWith(t, func(s *stubImages, _ builder.Config) (deploy.Images, error) { return taggedImages{s}, nil })
		h.apply("services: {db: {image: 'other:1', volumes: ['data:/data']}}")
		before, p := h.mountsOfApp("shop-db"), h.translate("services: {db: {image: 'vault:data'}}")
		h.must(h.applySteps(p, 1))
		_, err := h.client.ApplyService(t.Context(), "shop-db", api.ApplyService{Project: p.Name, Service: p.Services[0], IfRelease: 1, MoveData: true}, nil)
		contains(t, wantKind(t, err, cluster.KindConflict, "data_move").Hint, "mount that volume or a new one at /data")
		if got := h.mountsOfApp("shop-db"); got != before {
			t.Errorf("the mounts are %s", got)
		}
	})
}
