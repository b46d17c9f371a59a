package server_test

import (
	"slices"
	"strings"
	"testing"

	"paas/api/mesh"
	"paas/server/servertest"
)

func TestFlagsOfOneServerApplyWhicheverLeads(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		_, others := g.Leader()
		flagged := g[others[0]]
		want := mesh.ACMESettings{Directory: "https://acme.example.test/dir", Email: "ops@example.com", KeyID: "id", MACKey: "c2VjcmV0"}
		flagged.ACME = want
		flagged.Stop()
		flagged.Start()
		everywhere := func() bool {
			return !slices.ContainsFunc(g, func(h *servertest.Host) bool { return h.Server.Welcome().ACME != want })
		}
		g.Await("all servers have the flags of a follower", everywhere)

		if err := g[0].Set("acme-email=new@example.com"); err != nil {
			t.Fatal(err)
		}
		want.Email = "new@example.com"
		for _, h := range g {
			h.Stop()
			h.Start()
			g.Leader()
			g.Await("the user's choice outlasts restarts", everywhere)
		}
		var export strings.Builder
		if err := g[0].Client.Export(t.Context(), &export); err != nil || strings.Contains(export.String(), "c2VjcmV0") {
			t.Errorf("the state has the EAB key in plain text, or: %v", err)
		}
	})
}
