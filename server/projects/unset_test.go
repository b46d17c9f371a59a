package projects_test

import (
	"testing"

	"paas/cluster"
	"paas/project"
	"paas/project/compose"
	"paas/server/servertest"
)

func TestAcceptedUnsetVariablesKeepValuesAndTheProjectKeepsItsRevision(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services: {a: {image: 'app:1', environment: {KEPT: hunter2}}}")
		deployed, err := project.Deployed(t.Context(), h.Client)
		if err != nil || deployed.Level != 0 && deployed.Level != cluster.FeatureLevel || deployed.Apps[0].Project.Revision != 2 || deployed.Apps[0].Release == nil {
			t.Fatalf("%v, %+v", err, deployed)
		}
		const text = "services: {a: {image: 'app:1', environment: {KEPT: $A, NEW: x$B}}}"
		h.WantPlan(text, "text:variable B is not set,")
		file, err := compose.LoadText(t.Context(), compose.Options{Name: "shop", AllowUnset: true, Deployed: deployed}, []byte(text), nil)
		if err == nil {
			err = h.ApplySteps(file.Project, 1000)
		}
		if err != nil {
			t.Fatal(err)
		}
		h.WantNoChanges("services: {a: {image: 'app:1', environment: {KEPT: hunter2, NEW: x}}}")
		h.WantPlan(text, "!notes", "!refusals")
	})
}
