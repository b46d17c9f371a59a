package projects_test

import (
	"strings"
	"testing"

	"paas/server/servertest"
)

func TestPrebuiltImagesOfNewProjectsGetPortOnlyFromTheirFile(t *testing.T) {
	const file = `services: {a: {image: x, ports: ["3000"]}, b: {image: x, ports: ["3000"], environment: {PORT: 3000}}}`
	for revision, want := range map[int]string{1: "3000", 2: ""} {
		servertest.InBubble(t, func(t *testing.T) {
			h := servertest.NewHost(t)
			p := h.Translate(file)
			p.Revision = revision
			if err := h.ApplySteps(p, 1000); err != nil {
				t.Fatal(err)
			}
			p.Revision = 1 // a released CLI
			h.Must(h.ApplySteps(p, 1000))
			if plan, got := h.Plan(p); plan.Changed() {
				t.Errorf("the plan is not empty: %s", got)
			}
			for range 2 { // the next release keeps the decision, as that of an adopted app must
				a, b := h.Agent.Env("shop-a", "web.1")["PORT"].Reveal(), h.Agent.Env("shop-b", "web.1")["PORT"].Reveal()
				if a != want || b != "3000" {
					t.Errorf("revision %d: PORT is %q and %q", revision, a, b)
				}
				h.Apply(strings.ReplaceAll(file, "image: x", "image: next"))
			}
		})
	}
}
