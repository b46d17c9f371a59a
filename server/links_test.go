package server

import (
	"slices"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestALinkTakesTheRoleOnBothApps(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.createApp("shop")
		token, err := h.client.CreateToken(t.Context(),
			api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"blog"}})
		if err != nil {
			t.Fatal(err)
		}
		for _, to := range []cluster.AppName{"shop", "missing"} { // the response does not reveal which apps exist
			if _, err := h.as(string(token.Text)).Link(t.Context(), "blog", api.CreateLink{To: to}); cluster.KindOf(err) != cluster.KindForbidden {
				t.Errorf("a link to %s: %v", to, err)
			}
		}
		h.mustDeploy("blog", procfile("web: ok\n"))
		for _, want := range []cluster.ReleaseVersion{2, 0} { // repeating the link creates no release
			if res, err := h.client.Link(t.Context(), "blog", api.CreateLink{To: "shop"}); err != nil || res.Release != want {
				t.Fatalf("got %+v, %v; want release %d", res, err, want)
			}
		}
	})
}

func TestAServiceThatCannotRunLeavesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.images.unpulled = "postgres:18-trixie"
		for kind, wish := range map[cluster.Kind]api.CreateService{
			cluster.KindUnplaceable: {Name: "db", Kind: "postgres", Plan: "huge"},
			cluster.KindBuildFailed: {Name: "db", Kind: "postgres", Version: "18"},
		} {
			if _, err := h.client.CreateService(t.Context(), wish, nil); cluster.KindOf(err) != kind {
				t.Errorf("%+v: %v", wish, err)
			}
			if st := h.server.Store.State(); len(slices.Collect(st.Apps()))+len(slices.Collect(st.Volumes())) > 0 {
				t.Errorf("%+v left an app or a volume", wish)
			}
		}
	})
}
