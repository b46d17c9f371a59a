package projects_test

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/project"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func TestTheDeploymentsOfAServiceNameItsComposeFile(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithTags(t)
		var said strings.Builder
		for i, keys := range []string{", x-paas: {traffic: {allow: [192.0.2.1]}}", ", mem_limit: 64m"} {
			p := h.Translate(fmt.Sprintf("services: {web: {image: 'app:%d', ports: ['80']%s}}", i, keys))
			h.Must(h.ApplySteps(p, 1))
			in := api.ApplyService{Project: p.Name, Service: p.Services[0], IfRelease: h.Server.Store.State().LookupApp("shop-web").Latest}
			h.Must(servertest.ErrorOf(h.Client.ApplyService(t.Context(), "shop-web", in, func(p api.Progress) { fmt.Fprintln(&said, p.Text) })))
			h.Propose(command.AdjustProcess{By: control.Platform(), App: "shop-web", Type: "web", Settings: cluster.ManualSettings{MemoryBytes: 128 << 20}})
			h.Settle("shop-web")
		}
		events, err := h.Client.Events(t.Context(), "shop-web", 100)
		h.Must(err)
		for _, e := range events {
			fmt.Fprintln(&said, e.Text)
		}
		servertest.WantText(t, said.String(), "rules of the Compose file: only from 192.0.2.1/32", "has no traffic rules in the Compose file",
			"in the Compose file replaces the one")
		if strings.Contains(said.String(), "paas.toml") {
			t.Errorf("a message names paas.toml:\n%s", &said)
		}
	})
}

func TestAPlanDoesNotCallARestrictedAddressPublic(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services: {staff: {image: app}}")
		h.Propose(command.SetTraffic{By: control.Platform(), App: "shop-staff", Rules: &cluster.TrafficRules{SignIn: true, Except: []string{"/hooks"}}})
		plan, _ := h.Plan(h.Translate(`services:
  admin: {image: app, ports: ["80"], x-paas: {domains: [admin.example.com], traffic: {allow: [192.0.2.1]},
    tcp: [{port: "2222:22", allow: [0.0.0.0/0]}]}}
  staff: {image: app, ports: ["80"]}
  web: {image: app, ports: ["80"], x-paas: {traffic: {allow: [0.0.0.0/0]}, tcp: [{port: "2223:22", allow: [192.0.2.1]}]}}`))
		var out strings.Builder
		project.PrintPlan(func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) }, plan, nil)
		servertest.WantText(t, out.String(), `
Becomes public:
  tcp port 2222, for 0.0.0.0/0 → admin
  https://shop-web.localhost:8443 → web

Becomes reachable with restrictions:
  https://shop-admin.localhost:8443 → admin, behind an allowlist
  https://admin.example.com:8443 → admin, behind an allowlist
  https://shop-staff.localhost:8443 → staff, behind sign-in (except /hooks)
  tcp port 2223, for 192.0.2.1/32 → web, behind an allowlist
`, "makes shop-staff reachable behind sign-in")
	})
}
