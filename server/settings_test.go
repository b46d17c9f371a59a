package server

import (
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
)

// set changes settings, given as NAME=VALUE.
func (h *host) set(pairs ...string) error {
	in := api.ChangeSettings{Set: map[string]cluster.Redacted{}}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		in.Set[name] = cluster.Redacted(value)
	}
	_, err := h.client.ChangeSettings(h.t.Context(), in)
	return err
}

func TestFlagsOfOneServerApplyWhicheverLeads(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		g := newGroup(t, 3)
		_, others := g.leader()
		flagged := g[others[0]]
		want := mesh.ACMESettings{Directory: "https://acme.example.test/dir", Email: "ops@example.com", KeyID: "id", MACKey: "c2VjcmV0"}
		flagged.acme = want
		flagged.stop()
		flagged.start()
		everywhere := func() bool {
			return !slices.ContainsFunc(g, func(h *host) bool { return h.server.Welcome().ACME != want })
		}
		g.await("all servers have the flags of a follower", everywhere)

		if err := g[0].set("acme-email=new@example.com"); err != nil {
			t.Fatal(err)
		}
		want.Email = "new@example.com"
		for _, h := range g {
			h.stop()
			h.start()
			g.leader()
			g.await("the user's choice outlasts restarts", everywhere)
		}
		var export strings.Builder
		if err := g[0].client.Export(t.Context(), &export); err != nil || strings.Contains(export.String(), "c2VjcmV0") {
			t.Errorf("the state has the EAB key in plain text, or: %v", err)
		}
	})
}
