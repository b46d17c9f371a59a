package projects_test

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/servertest"
	"paas/store/command"
)

// withKey returns a service that uses the project's secret.
func withKey(name string) string {
	return "\n  " + name + ": {image: app:1, environment: {KEY: $SERVICE_PASSWORD_KEY}}"
}

func TestAnApplyKeepsTheSecretsOfAnOlderVersion(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		values := map[string]cluster.Redacted{"a": "shared", "b": "shared", "c": "its own"}
		for service, value := range values {
			app := cluster.AppName("shop-" + service)
			sealed, err := h.Server.Seal(cluster.AppKey(app), map[string]cluster.Redacted{"SERVICE_PASSWORD_KEY": value})
			if err != nil {
				t.Fatal(err)
			}
			controltest.Propose(t, h.Server.Plane, command.JoinProject{By: control.Platform(), App: app, Create: true,
				Member: cluster.ProjectMember{Name: "shop", Service: service, Generated: sealed}})
		}
		h.Apply("services:" + withKey("a") + withKey("b") + withKey("c") + withKey("d"))
		values["d"] = "shared"
		for service, app := range h.Server.Store.State().Members("shop") {
			if got := h.ConfigOf(app.Name)["KEY"]; got != values[service].Reveal() || (app.Project.Generated != nil) != (service == "c") {
				t.Errorf("%s has %q, and stores %v itself", service, got, app.Project.Generated)
			}
		}
	})
}

func TestTheSecretOfARemovedServiceNeedsAClusterRole(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services:" + withKey("a") + "\n  b: {image: app:1}")
		token, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop-b"}})
		if err != nil || h.Client.DestroyApp(t.Context(), "shop-a", "shop-a") != nil {
			t.Fatal(err)
		}
		file := "services:" + withKey("b")
		h.WantPlan(file, "keeps the value that a removed service had", "!refusals")
		h.Client = h.As(token.Text)
		if plan, err := h.Client.PlanProject(t.Context(), h.Translate(file)); err != nil || len(plan.Refusals) == 0 {
			t.Errorf("the plan is %+v, %v", plan, err)
		}
		if _, err := h.Client.ApplyService(t.Context(), "shop-b", api.ApplyService{Project: "shop", Service: h.Translate(file).Services[0], IfRelease: 1}, nil); err == nil {
			t.Error("the service got the secret without a plan")
		}
	})
}

func TestAFileTakesNoSecretFromAServiceThatItOmits(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const tool, db = "tool: {image: x, environment: {P: $SERVICE_PASSWORD_DB}}", "db: {image: x, environment: {P: $SERVICE_PASSWORD_DB}}"
		h := servertest.NewHost(t)
		h.Apply("services: {" + tool + "}")
		h.WantPlan("services: {"+db+"}", "refusals", "app shop-tool of project shop has that secret, and is not in this file")
		h.Apply("services: {" + tool + ", " + db + "}")
		if h.ConfigOf("shop-db")["P"] != h.ConfigOf("shop-tool")["P"] {
			t.Error("the services of one file have different values")
		}
	})
}
