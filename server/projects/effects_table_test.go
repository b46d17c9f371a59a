package projects_test

import (
	"strings"
	"testing"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/deploy"
	"paas/server/servertest"
)

func TestTheStoreFindsTheResizeThatAPlanShows(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		const file = "services:\n" + servertest.CommittedDatabase
		if plan, _ := h.Plan(h.Translate(file)); plan.Effects != nil {
			t.Errorf("a new database has the effects %v", plan.Effects)
		}
		h.Apply(file)
		plan, _ := h.Plan(h.Translate(strings.Replace(file, "plan: tiny", "plan: small, standby: async", 1)))
		if len(plan.Effects.OfKind(effect.Resizes)) != 2 {
			t.Errorf("the plan has the effects %v", plan.Effects)
		}
		h.Apply(strings.Replace(file, "plan: tiny", "plan: small", 1))
		p, err := h.Client.Preview(t.Context(), "shop-db", api.PreviewRequest{Rollback: &api.Rollback{To: 1}})
		h.Must(err)
		if !p.Effects.Covers(plan.Effects[0]) {
			t.Errorf("the return to the former plan has the effects %v", p.Effects)
		}
	})
}

func TestNoConfirmationCoversANewVolumeAtADroppedMount(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWith(t, func(s *servertest.StubImages, _ builder.Config) (deploy.Images, error) {
			return servertest.TaggedImages{StubImages: s}, nil
		})
		h.Apply("services: {db: {image: 'other:1', volumes: ['data:/data']}}")
		before, p := mountsOfApp(h, "shop-db"), h.Translate("services: {db: {image: 'vault:data'}}")
		h.Must(h.ApplySteps(p, 1))
		_, err := h.Client.ApplyService(t.Context(), "shop-db", api.ApplyService{Project: p.Name, Service: p.Services[0], IfRelease: 1, MoveData: true}, nil)
		servertest.WantText(t, servertest.WantKind(t, err, cluster.KindConflict, "data_move").Hint, "mount that volume or a new one at /data")
		if got := mountsOfApp(h, "shop-db"); got != before {
			t.Errorf("the mounts are %s", got)
		}
	})
}
