package projects_test

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
	"paas/store/command"
)

func TestAProjectOwnsItsPaths(t *testing.T) {
	const path = "{service: web, path: /api, strip: true}, "
	const file = `
services:
  web: {image: "web:1", ports: ["3000"], x-paas: {domains: [{host: a.test/old, redirect: "https://b.test/new"}]}}
  api: {image: "web:1", ports: ["3000"], x-paas: {domains: [` + path + `a.test/api]}}
`
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.WantPlan(file, "shop-web.localhost/api, with the path stripped")
		h.Apply(file)
		h.WantExportMatches()
		by := h.Server.By(t.Context())
		for _, c := range []command.Command{command.RenameApp{By: by, Name: "shop-web", To: "front"},
			command.SetTraffic{By: by, App: "front", Rules: &cluster.TrafficRules{Allow: []string{"192.0.2.0/24"}}}} {
			if _, err := h.Server.Store.Propose(t.Context(), c); err != nil {
				t.Fatal(err)
			}
		}
		list := func() []api.DomainInfo {
			all, err := h.Client.Domains(t.Context(), "shop-api")
			if err != nil {
				t.Fatal(err)
			}
			return all[1:]
		}
		if all := list(); len(all) != 2 || !strings.Contains(all[0].Warning, "get 404") ||
			!strings.Contains(all[1].Warning, "front.localhost is restricted") {
			t.Errorf("after a rename: %+v", all)
		}
		info, err := h.Client.ChangeTraffic(t.Context(), "front", api.ChangeTraffic{SignIn: new(true)})
		if err != nil || len(info.Notes) != 1 || !strings.Contains(info.Notes[0], "is open to everyone") {
			t.Errorf("no warning about the open path: %+v, %v", info, err)
		}
		h.Apply(strings.Replace(file, path, "", 1))
		if all := list(); len(all) != 1 || all[0].HostPath() != "a.test/api" {
			t.Errorf("after a path left the file: %+v", all)
		}
	})
}
