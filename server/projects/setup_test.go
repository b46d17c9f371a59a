package projects_test

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/project/compose"
	"paas/project/templates"
	"paas/server/servertest"
)

const setupFile = `
services:
  web: {image: "web:1", ports: ["3000"], x-paas: {setup: setup}}
  setup: {image: "web:1", command: exit 0, restart: "no", depends_on: [web]}
`

func TestVisitorsWaitForTheSetupJob(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		closed := func() bool {
			st := h.Server.Store.State()
			return st.RoutesOf("shop-web", st.Coverage()).Routes[0].Maintenance
		}
		h.WantPlan(strings.Replace(setupFile, "setup: setup", "setup: web", 1), "no service of that name that runs once")
		h.WantPlan(setupFile, "maintenance page until setup has succeeded", "!refusals")
		if err := h.ApplySteps(h.Translate(setupFile), 2); err != nil || !closed() {
			t.Fatalf("open after an interrupted apply: %v", err)
		}
		if err := h.ApplySteps(h.Translate(strings.Replace(setupFile, "exit 0", "exit 1", 1)), 9); err == nil || !closed() {
			t.Fatalf("open after a failed setup: %v", err)
		}
		h.WantPlan(strings.Replace(setupFile, "setup: setup", "", 1), "are admitted")
		h.Apply(setupFile)
		if closed() {
			t.Fatal("closed after the setup")
		}
		if _, err := h.Client.SetMaintenance(t.Context(), "shop-web", api.SetMaintenance{On: true}); err != nil {
			t.Fatal(err)
		}
		h.Apply(strings.ReplaceAll(setupFile, "web:1", "web:2"))
		if !closed() {
			t.Error("the setup job ended a user's maintenance mode")
		}
	})
}

func TestATemplateUsesItsDomainAsItsURL(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		template, _ := templates.Find("vaultwarden")
		r, err := compose.Load(t.Context(), compose.Options{Dir: t.TempDir(), Content: template.Compose, Name: "vault",
			WebDomains: []cluster.Hostname{"vault.test"}, Lookup: func(string) (string, bool) { return "", false }})
		if err == nil {
			err = h.ApplySteps(r.Project, 9)
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := h.ConfigOf("vault-web")["DOMAIN"]; got != "https://vault.test:8443" {
			t.Errorf("DOMAIN is %q", got)
		}
	})
}
