package server

import (
	"testing"

	"paas/project"
	"paas/project/compose"
)

func TestAcceptedUnsetVariablesKeepValuesAndTheProjectKeepsItsRevision(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply("services: {a: {image: 'app:1', environment: {KEPT: hunter2}}}")
		deployed, err := project.Deployed(t.Context(), h.client)
		if err != nil || deployed.NoRevisions || deployed.Apps[0].Project.Revision != 2 || deployed.Apps[0].Release == nil {
			t.Fatalf("%v, %+v", err, deployed)
		}
		const text = "services: {a: {image: 'app:1', environment: {KEPT: $A, NEW: x$B}}}"
		h.wantPlan(text, "text:variable B is not set,")
		file, err := compose.LoadText(t.Context(), compose.Options{Name: "shop", AllowUnset: true, Deployed: deployed}, []byte(text), nil)
		if err == nil {
			err = h.applySteps(file.Project, 1000)
		}
		if err != nil {
			t.Fatal(err)
		}
		h.wantNoChanges("services: {a: {image: 'app:1', environment: {KEPT: hunter2, NEW: x}}}")
		h.wantPlan(text, "!notes", "!refusals")
	})
}
