package server

import (
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

const seedFile = `
services:
  seed: {image: "web:1", command: crash 0, scale: 2}
  cache: {image: "web:1", restart: "no"}
  web: {image: "web:1", ports: ["3000"], depends_on: [cache, seed]}
`

// completedOf lets an app settle, checks that all of its replicas have completed, and returns them.
func (h *host) completedOf(app cluster.AppName) (ids []cluster.AllocationID) {
	h.t.Helper()
	passTime(40 * time.Second)
	for a := range h.server.Store.State().ReplicasOf(app) {
		if ids = append(ids, a.ID); !a.Completed() {
			h.t.Errorf("%s has not completed: %+v", a.Instance(), a)
		}
	}
	return ids
}

func TestAServiceThatExitsRunsOncePerRelease(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.wantPlan(seedFile, "!restart")
		h.apply(seedFile)
		first := h.completedOf("shop-seed")
		for name, want := range map[cluster.AppName]api.AppStatus{"shop-seed": api.AppHasCompleted, "shop-cache": api.AppIsHealthy} {
			if app, err := h.client.App(t.Context(), name); err != nil || app.Status() != want {
				t.Errorf("%s is not %s: %+v, %v", name, want, app, err)
			}
		}
		h.wantExportMatches()
		if h.applySteps(h.translate(strings.Replace(seedFile, "crash 0", `crash 1, restart: "no"`, 1)), 9) == nil {
			t.Error("a failing service was deployed")
		}
		h.apply(seedFile)
		if now := h.completedOf("shop-seed"); len(first) != 2 || !slices.Equal(now, first) {
			t.Errorf("replicas %v became %v without a new release", first, now)
		}
		if err := h.client.Restart(t.Context(), "shop-seed", api.Restart{}); err != nil {
			t.Fatal(err)
		}
		if now := h.completedOf("shop-seed"); len(now) != 2 || slices.Equal(now, first) {
			t.Errorf("after a restart, replicas %v became %v", first, now)
		}
		h.apply(strings.Replace(seedFile, `restart: "no"`, "command: crash 0", 1))
		if now := h.completedOf("shop-cache"); len(now) != 1 {
			t.Errorf("a completed replica has not replaced the running one: %v", now)
		}
	})
}

func TestARestoreDoesNotRunASeedAgain(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := newModel(t)
		seed := `seed: {image: "seed:1", command: crash 0, volumes: ["data:/data"]}`
		if err := m.applyServices(append(modelServices(0, 0), seed), m.confirm); err != nil {
			t.Fatal(err)
		}
		first := m.leader().completedOf("shop-seed")
		if err := m.restoreInPlace("shop-web", 0); err != nil {
			t.Fatal(err)
		}
		if now := m.leader().completedOf("shop-seed"); len(first) != 1 || !slices.Equal(now, first) {
			t.Errorf("replicas %v became %v", first, now)
		}
	})
}

func TestServicesWithoutARestartPolicyAreNotRunAgainForIt(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const file = `
services:
  migrate: {image: "web:1", command: exit 0, restart: "no"}
  worker: {image: "web:1"}
`
		h := newHost(t)
		old := h.translate(strings.Replace(file, `"no"`, `"no", x-paas: {schedule: once}`, 1))
		old.Services[1].Declaration.Container().Restart, old.Revision = "", 0
		if err := h.applySteps(old, 9); err != nil {
			t.Fatal(err)
		}
		for image, changes := range map[string]bool{"web:1": false, "web:2": true} {
			next := h.translate(strings.ReplaceAll(file, "web:1", image))
			next.Revision = 0
			_, text := h.plan(next)
			if strings.Contains(text, "always → on-failure") != changes || strings.Contains(text, "once, until it exits") != changes ||
				strings.Contains(text, "schedule") {
				t.Errorf("%s: %s", image, text)
			}
		}
		h.apply(file)
		if _, text := h.plan(old); !strings.Contains(text, "would read the file differently") {
			t.Errorf("an older CLI: %s", text)
		}
	})
}

func TestApplyWaitsForTheReplicasOfAScaledService(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const file = `services: {web: {image: "web:1", command: boot web, ports: ["3000"], scale: 0}}`
		h := newHost(t)
		h.apply(file)
		time.AfterFunc(5*time.Second, func() { h.agent.release("web") })
		h.apply(strings.Replace(file, "scale: 0", "scale: 1", 1))
		if all := slices.Collect(h.server.Store.State().ReplicasOf("shop-web")); len(all) != 1 || !all[0].Routed() {
			t.Errorf("the apply ended with the replicas %+v", all)
		}
	})
}
