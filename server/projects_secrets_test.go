package server

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

// withKey returns a service that uses the project's secret.
func withKey(name string) string {
	return "\n  " + name + ": {image: app:1, environment: {KEY: $SERVICE_PASSWORD_KEY}}"
}

func TestAnApplyKeepsTheSecretsOfAnOlderVersion(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		values := map[string]cluster.Redacted{"a": "shared", "b": "shared", "c": "its own"}
		for service, value := range values {
			app := cluster.AppName("shop-" + service)
			sealed, err := h.server.Seal(cluster.AppKey(app), map[string]cluster.Redacted{"SERVICE_PASSWORD_KEY": value})
			if err != nil {
				t.Fatal(err)
			}
			controltest.Propose(t, h.server.Plane, command.JoinProject{By: control.Platform(), App: app, Create: true,
				Member: cluster.ProjectMember{Name: "shop", Service: service, Generated: sealed}})
		}
		h.apply("services:" + withKey("a") + withKey("b") + withKey("c") + withKey("d"))
		values["d"] = "shared"
		for service, app := range h.server.Store.State().Members("shop") {
			if got := h.configOf(app.Name)["KEY"]; got != values[service].Reveal() || (app.Project.Generated != nil) != (service == "c") {
				t.Errorf("%s has %q, and stores %v itself", service, got, app.Project.Generated)
			}
		}
	})
}

func TestTheSecretOfARemovedServiceNeedsAClusterRole(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply("services:" + withKey("a") + "\n  b: {image: app:1}")
		token, err := h.client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop-b"}})
		if err != nil || h.client.DestroyApp(t.Context(), "shop-a", "shop-a") != nil {
			t.Fatal(err)
		}
		file := "services:" + withKey("b")
		h.wantPlan(file, "keeps the value that a removed service had", "!refusals")
		h.client = h.as(token.Text)
		if plan, err := h.client.PlanProject(t.Context(), h.translate(file)); err != nil || len(plan.Refusals) == 0 {
			t.Errorf("the plan is %+v, %v", plan, err)
		}
		if _, err := h.client.ApplyService(t.Context(), "shop-b", api.ApplyService{Project: "shop", Service: h.translate(file).Services[0], IfRelease: 1}, nil); err == nil {
			t.Error("the service got the secret without a plan")
		}
	})
}

func TestAFileTakesNoSecretFromAServiceThatItOmits(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const tool, db = "tool: {image: x, environment: {P: $SERVICE_PASSWORD_DB}}", "db: {image: x, environment: {P: $SERVICE_PASSWORD_DB}}"
		h := newHost(t)
		h.apply("services: {" + tool + "}")
		h.wantPlan("services: {"+db+"}", "refusals", "app shop-tool of project shop has that secret, and is not in this file")
		h.apply("services: {" + tool + ", " + db + "}")
		if h.configOf("shop-db")["P"] != h.configOf("shop-tool")["P"] {
			t.Error("the services of one file have different values")
		}
	})
}
