//go:build slow

package model

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestReviewAppsStartEmptyAfterARecoveryUnlessTheirDataSurvives(t *testing.T) {
	inWorld(t, modelCluster{servers: 1, memoryBytes: roomyNode}, func(world *model) {
		t, m := world.t, migrated{model: world}
		m.must(servertest.ErrorOf(m.populate("shop/web")))
		p, c := m.project("shop"), m.client()
		m.must(m.push("shop", p.file, 0))
		p.repository.Commit("topic", m.render("shop-review", p.file))
		m.must(servertest.ErrorOf(c.SetProjectReviews(m.ctx(), "shop", cluster.ReviewSettings{})))
		m.must(servertest.ErrorOf(c.DeployProjectReview(m.ctx(), "shop", api.ReviewRef{ID: "branch:topic"})))
		m.must(servertest.ErrorOf(m.awaitReview(func() (*api.ReviewList, error) { return c.ProjectReviews(m.ctx(), "shop") })))
		m.must(m.settle(), m.fillBucket())
		before := m.state()
		var volumes []*cluster.Volume
		for v := range before.Volumes() {
			if before.Temporary(before.LookupApp(v.App)) && v.Written {
				volumes = append(volumes, v)
			}
		}
		if len(volumes) < 2 {
			t.Fatalf("the review has %d volumes", len(volumes))
		}
		for _, h := range m.servers {
			h.Stop()
		}
		h, err := m.restoreOnNewHost(m.servers[0], m.bucket)
		m.must(err)
		m.servers = servertest.Group{h}
		servertest.PassTime(20 * time.Second)
		survivor := before.RefOf(volumes[0])
		survivor.Fresh = true
		h.Agent.Disk.With(func() { h.Agent.Disk.Create(survivor.App, survivor.Mount) })
		servertest.PassTime(3 * time.Minute)
		for _, was := range volumes {
			v, err := h.Client.Volume(m.ctx(), was.App, was.Name)
			if err != nil || !servertest.InUse(v) || v.NodeGone || (v.ID == was.ID) != (was.ID == survivor.Volume) {
				t.Errorf("volume %s of %s is now %+v, %v", was.ID, was.App, v, err)
			}
		}
	})
}
