//go:build slow

package model

import (
	"errors"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/registries"
	"paas/server/servertest"
)

// withUpdates runs a test on the model's cluster, whose service shop-web runs web:1.0.0 with the policy patch.
func withUpdates(t *testing.T, test func(m *model, registry *servertest.StubRegistry, must func(error))) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newModel(t, oneServer)
		must := func(err error) {
			t.Helper()
			if err = errors.Join(err, m.settle()); err != nil {
				t.Fatal(err)
			}
		}
		servertest.PassTime(time.Minute)
		registry := m.leader().Registry
		registry.With(func() { t.Log(registry.Requests, "requests without a policy") })
		if registry.Requests != 0 {
			t.Fail()
		}
		must(m.applyWithUpdates(0, 0))
		test(m, registry, must)
	})
}

func TestARollbackByAUserHoldsUntilANewerPatch(t *testing.T) {
	withUpdates(t, func(m *model, registry *servertest.StubRegistry, must func(error)) {
		runs := func(want string) {
			t.Helper()
			must(m.passWindow("shop-web", 0, nil))
			if s := m.imageStatus("shop-web"); s.Image != want {
				m.t.Fatalf("want %s, got %+v", want, s)
			}
		}
		registry.With(func() { registry.Patches = []int{2, 4, 5} })
		runs("web:1.0.0") // 1.0.5 crashes
		runs("web:1.0.4")
		must(servertest.ErrorOf(m.client().Rollback(m.ctx(), "shop-web", api.Rollback{})))
		runs("web:1.0.0")
		must(m.applyWithUpdates(0, 0))
		registry.With(func() { registry.Patches = append(registry.Patches, 6) })
		runs("web:1.0.6")
		must(m.observeUpdates())
	})
}

func TestAUserStartsAnUpdateWithoutAPolicy(t *testing.T) {
	withUpdates(t, func(m *model, registry *servertest.StubRegistry, must func(error)) {
		start := func() error { return servertest.ErrorOf(m.client().StartUpdate(m.ctx(), "shop-web")) }
		must(servertest.ErrorOf(m.client().SetUpdatePolicy(m.ctx(), "shop-web", cluster.UpdateSettings{Policy: cluster.UpdatesOff})))
		if err := start(); cluster.KindOf(err) != cluster.KindConflict {
			m.t.Fatalf("without a newer image: %v", err)
		}
		registry.With(func() { registry.Patches = []int{2} })
		must(servertest.ErrorOf(m.client().CheckImage(m.ctx(), "shop-web")))
		if err := start(); err != nil || cluster.KindOf(start()) != cluster.KindConflict {
			m.t.Fatalf("the first request got %v, or a second one was accepted", err)
		}
		servertest.PassTime(5 * time.Minute)
		if by := m.current("shop-web").CreatedBy; by == control.Platform().Actor {
			m.t.Errorf("the release is by %s", by)
		}
		s := m.imageStatus("shop-web")
		if s.Image != "web:1.0.2" || s.Last.Phase != cluster.UpdateSucceeded {
			m.t.Fatalf("got %+v, %+v", s, s.Last)
		}
		must(m.checkBackedUp("shop-web", s.Last))
	})
}

func TestTheDigestPolicyFollowsItsTagOnly(t *testing.T) {
	withUpdates(t, func(m *model, registry *servertest.StubRegistry, must func(error)) {
		must(servertest.ErrorOf(m.client().SetUpdatePolicy(m.ctx(), "shop-web", cluster.UpdateSettings{Policy: cluster.UpdatesDigest})))
		registry.With(func() { registry.Patches = []int{2} })
		must(m.passWindow("shop-web", 0, nil))
		if s := m.imageStatus("shop-web"); s.Last != nil || s.Available != nil {
			m.t.Fatalf("before the tag has moved: %+v", s)
		}
		registry.With(func() { registry.Moves++ })
		must(m.passWindow("shop-web", 0, nil))
		s := m.imageStatus("shop-web")
		if s.Image != "web:1.0.0" || s.Available != nil || s.Last.Phase != cluster.UpdateSucceeded || s.Last.To.Digest != servertest.StubDigest("1.0.0", 1) {
			m.t.Fatalf("after the tag has moved: %+v, %+v", s, s.Last)
		}
		must(m.checkBackedUp("shop-web", s.Last))
		must(m.applyWithUpdates(0, 0)) // its pull_policy would bring the first digest back
		must(m.checkBackedUp("shop-web", s.Last))
	})
}

func TestARateLimitKeepsTheLastResultAndPausesChecks(t *testing.T) {
	withUpdates(t, func(m *model, registry *servertest.StubRegistry, must func(error)) {
		registry.With(func() { registry.Patches = []int{2} })
		must(m.checkImage("shop-web", 0))
		registry.With(func() { registry.Failure, registry.Requests = registries.ErrRateLimited, 0 })
		must(m.checkImage("shop-web", 0))
		must(servertest.ErrorOf(m.client().SetUpdatePolicy(m.ctx(), "shop-web", cluster.UpdateSettings{Schedule: "* * * * *"})))
		servertest.PassTime(3 * time.Minute)
		must(m.checkImage("shop-web", 0))
		s := m.imageStatus("shop-web")
		registry.With(func() {
			if registry.Requests != 1 || s.Summary() != "1.0.2" || !strings.Contains(s.Error, "rate limit") || s.Last != nil {
				m.t.Errorf("after %d requests: %+v", registry.Requests, s)
			}
		})
	})
}

func TestUpdatesWaitForMaintenanceAndSpareManagedDatabases(t *testing.T) {
	withUpdates(t, func(m *model, registry *servertest.StubRegistry, must func(error)) {
		for policy, refused := range map[cluster.UpdatePolicy]bool{cluster.UpdatesNotify: false, cluster.UpdatesDigest: true} {
			if _, err := m.client().SetUpdatePolicy(m.ctx(), "db", cluster.UpdateSettings{Policy: policy}); (err != nil) != refused {
				m.t.Errorf("%s for a database: %v", policy, err)
			}
		}
		if _, err := m.client().SetUpdatePolicy(m.ctx(), "shop-web", cluster.UpdateSettings{Timezone: "Mars/Olympus"}); err == nil {
			m.t.Error("an unknown time zone was accepted")
		}
		registry.With(func() { registry.Patches = []int{2} })
		must(servertest.ErrorOf(m.client().SetMaintenance(m.ctx(), "shop-web", api.SetMaintenance{On: true})))
		must(m.passWindow("shop-web", 0, nil))
		if s := m.imageStatus("shop-web"); s.Last != nil || s.Available == nil || !strings.Contains(s.Held, "maintenance") {
			m.t.Errorf("got %+v", s)
		}
	})
}
