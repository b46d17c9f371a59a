package server

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/project/compose"
	"paas/project/templates"
)

const setupFile = `
services:
  web: {image: "web:1", ports: ["3000"], x-paas: {setup: setup}}
  setup: {image: "web:1", command: exit 0, restart: "no", depends_on: [web]}
`

func TestVisitorsWaitForTheSetupJob(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		closed := func() bool {
			st := h.server.Store.State()
			return st.RoutesOf("shop-web", st.Coverage()).Routes[0].Maintenance
		}
		h.wantPlan(strings.Replace(setupFile, "setup: setup", "setup: web", 1), "no service of that name that runs once")
		h.wantPlan(setupFile, "maintenance page until setup has succeeded", "!refusals")
		if err := h.applySteps(h.translate(setupFile), 2); err != nil || !closed() {
			t.Fatalf("open after an interrupted apply: %v", err)
		}
		if err := h.applySteps(h.translate(strings.Replace(setupFile, "exit 0", "exit 1", 1)), 9); err == nil || !closed() {
			t.Fatalf("open after a failed setup: %v", err)
		}
		h.wantPlan(strings.Replace(setupFile, "setup: setup", "", 1), "are admitted")
		if h.apply(setupFile); closed() {
			t.Fatal("closed after the setup")
		}
		if _, err := h.client.SetMaintenance(t.Context(), "shop-web", api.SetMaintenance{On: true}); err != nil {
			t.Fatal(err)
		}
		if h.apply(strings.ReplaceAll(setupFile, "web:1", "web:2")); !closed() {
			t.Error("the setup job ended a user's maintenance mode")
		}
	})
}

func TestATemplateUsesItsDomainAsItsURL(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		template, _ := templates.Find("vaultwarden")
		r, err := compose.Load(t.Context(), compose.Options{Dir: t.TempDir(), Content: template.Compose, Name: "vault",
			WebDomains: []cluster.Hostname{"vault.test"}, Lookup: func(string) (string, bool) { return "", false }})
		if err == nil {
			err = h.applySteps(r.Project, 9)
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := h.configOf("vault-web")["DOMAIN"]; got != "https://vault.test:8443" {
			t.Errorf("DOMAIN is %q", got)
		}
	})
}

// closed reports whether routers show an app's visitors a maintenance page.
func (m *model) closed(app cluster.AppName) bool {
	st := m.leader().server.Store.State()
	set := st.RoutesOf(app, st.Coverage())
	return set != nil && len(set.Routes) > 0 && set.Routes[0].Maintenance
}

// applyWithSetup gives the web service a setup job. The service is new if a is even, and the job fails if b is odd.
func (m *model) applyWithSetup(a, b int) error {
	if a%2 == 0 {
		if err := cmp.Or(m.prune(0, 0), m.check()); err != nil {
			return err
		}
	}
	web := func() *cluster.App { return m.leader().server.Store.State().Members("shop")["web"] }
	waits, fails := web() == nil || m.closed(web().Name), b%2 == 1
	services := append(modelServices(0, 0),
		fmt.Sprintf(`setup: {image: "setup:%d", command: exit %d, restart: "no", depends_on: [web]}`, m.next(), b%2))
	services[0] = strings.Replace(services[0], "{", "{x-paas: {setup: setup}, ", 1)
	err := m.applyServices(services, m.confirm)
	if cluster.KindOf(err) == cluster.KindUnplaceable { // applyServices has verified the lack of room
		return err
	}
	if fails != (cluster.KindOf(err) == cluster.KindRolloutFailed) || !fails && err != nil {
		return fmt.Errorf("the setup job exits with %d, and the apply returns %v (%v)", b%2, err, cluster.KindOf(err))
	}
	if got, want := m.closed(web().Name), waits && fails; got != want {
		return fmt.Errorf("%s is closed to visitors: %t, want %t", web().Name, got, want)
	}
	return nil
}
