package server

import (
	"errors"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/server/control"
	"paas/server/deploy/registries"
	"paas/server/git/forge/forgetest"
	"paas/store/command"
)

// withUpdates runs a test on the model's cluster, whose service shop-web runs web:1.0.0 with the policy patch.
func withUpdates(t *testing.T, test func(m *model, registry *stubRegistry, must func(error))) {
	inBubble(t, func(t *testing.T) {
		m := newModel(t)
		must := func(err error) {
			t.Helper()
			if err = errors.Join(err, m.settle()); err != nil {
				t.Fatal(err)
			}
		}
		passTime(time.Minute)
		registry := m.leader().registry
		if registry.with(func() { t.Log(registry.requests, "requests without a policy") }); registry.requests != 0 {
			t.Fail()
		}
		must(m.applyWithUpdates(0, 0))
		test(m, registry, must)
	})
}

func TestARollbackByAUserHoldsUntilANewerPatch(t *testing.T) {
	withUpdates(t, func(m *model, registry *stubRegistry, must func(error)) {
		runs := func(want string) {
			t.Helper()
			must(m.passWindow("shop-web", 0, nil))
			if s := m.imageStatus("shop-web"); s.Image != want {
				m.t.Fatalf("want %s, got %+v", want, s)
			}
		}
		registry.with(func() { registry.patches = []int{2, 4, 5} })
		runs("web:1.0.0") // 1.0.5 crashes
		runs("web:1.0.4")
		must(errorOf(m.client().Rollback(m.ctx(), "shop-web", api.Rollback{})))
		runs("web:1.0.0")
		must(m.applyWithUpdates(0, 0))
		registry.with(func() { registry.patches = append(registry.patches, 6) })
		runs("web:1.0.6")
		must(m.observeUpdates())
	})
}

func TestTheDigestPolicyFollowsItsTagOnly(t *testing.T) {
	withUpdates(t, func(m *model, registry *stubRegistry, must func(error)) {
		must(errorOf(m.client().SetUpdatePolicy(m.ctx(), "shop-web", cluster.UpdateSettings{Policy: cluster.UpdatesDigest})))
		registry.with(func() { registry.patches = []int{2} })
		must(m.passWindow("shop-web", 0, nil))
		if s := m.imageStatus("shop-web"); s.Last != nil || s.Available != nil {
			m.t.Fatalf("before the tag has moved: %+v", s)
		}
		registry.with(func() { registry.moves++ })
		must(m.passWindow("shop-web", 0, nil))
		s := m.imageStatus("shop-web")
		if s.Image != "web:1.0.0" || s.Available != nil || s.Last.Phase != cluster.UpdateSucceeded || s.Last.To.Digest != stubDigest("1.0.0", 1) {
			m.t.Fatalf("after the tag has moved: %+v, %+v", s, s.Last)
		}
		must(m.checkBackedUp("shop-web", s.Last))
		must(m.applyWithUpdates(0, 0)) // its pull_policy would bring the first digest back
		must(m.checkBackedUp("shop-web", s.Last))
	})
}

func TestARateLimitKeepsTheLastResultAndPausesChecks(t *testing.T) {
	withUpdates(t, func(m *model, registry *stubRegistry, must func(error)) {
		registry.with(func() { registry.patches = []int{2} })
		must(m.checkImage("shop-web", 0))
		registry.with(func() { registry.failure, registry.requests = registries.ErrRateLimited, 0 })
		must(m.checkImage("shop-web", 0))
		must(errorOf(m.client().SetUpdatePolicy(m.ctx(), "shop-web", cluster.UpdateSettings{Schedule: "* * * * *"})))
		passTime(3 * time.Minute)
		must(m.checkImage("shop-web", 0))
		s := m.imageStatus("shop-web")
		registry.with(func() {
			if registry.requests != 1 || s.Summary() != "1.0.2" || !strings.Contains(s.Error, "rate limit") || s.Last != nil {
				m.t.Errorf("after %d requests: %+v", registry.requests, s)
			}
		})
	})
}

func TestUpdatesWaitForMaintenanceAndSpareManagedDatabases(t *testing.T) {
	withUpdates(t, func(m *model, registry *stubRegistry, must func(error)) {
		for policy, refused := range map[cluster.UpdatePolicy]bool{cluster.UpdatesNotify: false, cluster.UpdatesDigest: true} {
			if _, err := m.client().SetUpdatePolicy(m.ctx(), "db", cluster.UpdateSettings{Policy: policy}); (err != nil) != refused {
				m.t.Errorf("%s for a database: %v", policy, err)
			}
		}
		if _, err := m.client().SetUpdatePolicy(m.ctx(), "shop-web", cluster.UpdateSettings{Timezone: "Mars/Olympus"}); err == nil {
			m.t.Error("an unknown time zone was accepted")
		}
		registry.with(func() { registry.patches = []int{2} })
		must(errorOf(m.client().SetMaintenance(m.ctx(), "shop-web", api.SetMaintenance{On: true})))
		must(m.passWindow("shop-web", 0, nil))
		if s := m.imageStatus("shop-web"); s.Last != nil || s.Available == nil || !strings.Contains(s.Held, "maintenance") {
			m.t.Errorf("got %+v", s)
		}
	})
}

func TestTheNextCommitKeepsAnUpdate(t *testing.T) {
	t.Parallel()
	f := followProject(newHostWithDatabases(t))
	file := committedFile + committedDatabase + `  notes: {image: "web:1.0.0", x-paas: {updates: patch}, environment: {A: "1"}}`
	f.push(forgetest.Files{"compose.yaml": file}, cluster.CommitDeployed)
	// This test runs in real time, so it begins the update as a window would.
	f.must(errorOf(f.server.Store.Propose(t.Context(), command.RecordImageCheck{By: control.Platform(), App: "shop-notes",
		ID: f.server.Store.State().LookupApp("shop-notes").Identity(), Check: cluster.ImageCheck{Image: "web:1.0.0"},
		Begin: &cluster.Base{Name: "web:1.0.2", Digest: stubDigest("1.0.2", 0)}})))
	await.Within(t, "the update", longEnough, func() string {
		if image := f.currentRelease("shop-notes").Prebuilt; image != "web:1.0.2" {
			return image
		}
		return ""
	})
	f.push(forgetest.Files{"compose.yaml": strings.Replace(file, `A: "1"`, `A: "2"`, 1)}, cluster.CommitDeployed)
	if r := f.currentRelease("shop-notes"); r.Version != 3 || r.Prebuilt != "web:1.0.2" {
		t.Errorf("the commit has made %s with %s", r.Version, r.Prebuilt)
	}
}
