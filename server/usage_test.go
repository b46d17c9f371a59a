package server

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

// A token for one app must not reveal the names of other apps.
func TestUsageHidesOtherApps(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.createApp("shop")
		made, err := h.client.CreateToken(t.Context(),
			api.CreateToken{Name: "ci", Scope: cluster.ScopeRead, Apps: []cluster.AppName{"blog"}})
		if err != nil {
			t.Fatal(err)
		}
		ci := h.as(made.Text)
		for _, app := range []cluster.AppName{"shop", "none"} {
			if _, err := ci.Usage(t.Context(), app); cluster.KindOf(err) != cluster.KindForbidden {
				t.Errorf("usage of app %s: %v, want it refused", app, err)
			}
		}
		if _, err := ci.Usage(t.Context(), "blog"); err != nil {
			t.Errorf("usage of its own app: %v", err)
		}
	})
}
