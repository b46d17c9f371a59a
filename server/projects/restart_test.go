package projects_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

const seedFile = `
services:
  seed: {image: "web:1", command: crash 0, scale: 2}
  cache: {image: "web:1", restart: "no"}
  web: {image: "web:1", ports: ["3000"], depends_on: [cache, seed]}
`

func TestAServiceThatExitsRunsOncePerRelease(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.WantPlan(seedFile, "!restart")
		h.Apply(seedFile)
		first := h.CompletedOf("shop-seed")
		for name, want := range map[cluster.AppName]api.AppStatus{"shop-seed": api.AppHasCompleted, "shop-cache": api.AppIsHealthy} {
			if app, err := h.Client.App(t.Context(), name); err != nil || app.Status() != want {
				t.Errorf("%s is not %s: %+v, %v", name, want, app, err)
			}
		}
		h.WantExportMatches()
		if h.ApplySteps(h.Translate(strings.Replace(seedFile, "crash 0", `crash 1, restart: "no"`, 1)), 9) == nil {
			t.Error("a failing service was deployed")
		}
		h.Apply(seedFile)
		if now := h.CompletedOf("shop-seed"); len(first) != 2 || !slices.Equal(now, first) {
			t.Errorf("replicas %v became %v without a new release", first, now)
		}
		if err := h.Client.Restart(t.Context(), "shop-seed", api.Restart{}); err != nil {
			t.Fatal(err)
		}
		if now := h.CompletedOf("shop-seed"); len(now) != 2 || slices.Equal(now, first) {
			t.Errorf("after a restart, replicas %v became %v", first, now)
		}
		h.Apply(strings.Replace(seedFile, `restart: "no"`, "command: crash 0", 1))
		if now := h.CompletedOf("shop-cache"); len(now) != 1 {
			t.Errorf("a completed replica has not replaced the running one: %v", now)
		}
	})
}

func TestServicesWithoutARestartPolicyAreNotRunAgainForIt(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const file = `
services:
  migrate: {image: "web:1", command: exit 0, restart: "no"}
  worker: {image: "web:1"}
`
		h := servertest.NewHost(t)
		old := h.Translate(strings.Replace(file, `"no"`, `"no", x-paas: {schedule: once}`, 1))
		old.Services[1].Declaration.Container().Restart, old.Revision = "", 0
		if err := h.ApplySteps(old, 9); err != nil {
			t.Fatal(err)
		}
		for image, changes := range map[string]bool{"web:1": false, "web:2": true} {
			next := h.Translate(strings.ReplaceAll(file, "web:1", image))
			next.Revision = 0
			_, text := h.Plan(next)
			if strings.Contains(text, "always → on-failure") != changes || strings.Contains(text, "once, until it exits") != changes ||
				strings.Contains(text, "schedule") {
				t.Errorf("%s: %s", image, text)
			}
		}
		h.Apply(file)
		if _, text := h.Plan(old); !strings.Contains(text, "would read the file differently") {
			t.Errorf("an older CLI: %s", text)
		}
	})
}

func TestApplyWaitsForTheReplicasOfAScaledService(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const file = `services: {web: {image: "web:1", command: boot web, ports: ["3000"], scale: 0}}`
		h := servertest.NewHost(t)
		h.Apply(file)
		time.AfterFunc(5*time.Second, func() { h.Agent.OpenGate("web") })
		h.Apply(strings.Replace(file, "scale: 0", "scale: 1", 1))
		if all := slices.Collect(h.Server.Store.State().ReplicasOf("shop-web")); len(all) != 1 || !all[0].Routed() {
			t.Errorf("the apply ended with the replicas %+v", all)
		}
	})
}
