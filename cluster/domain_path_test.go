package cluster

import (
	"fmt"
	"testing"
)

func TestReviewAppsResolvePathsLikeLinks(t *testing.T) {
	const own = "/ws shop-pr "
	for name, c := range map[string]struct {
		change func(review, api, sibling *App)
		want   string
	}{
		"the same pull request": {func(_, _, _ *App) {}, "/api api-pr " + own},
		"an untrusted review":   {func(review, _, _ *App) { review.Child.Trusted = false }, own},
		"an untrusted sibling":  {func(_, _, sibling *App) { sibling.Child.Trusted = false }, own},
		"another repository":    {func(_, api, _ *App) { api.Source = &Source{URL: "other"} }, own},
		"an inherited link":     {func(review, api, _ *App) { api.Source, review.Links = nil, []Link{{To: "api"}} }, "/api api " + own},
	} {
		source := &Source{URL: "repository"}
		api := App{Name: "api", Source: source}
		review := App{Name: "shop-pr", Child: &Child{Parent: "shop", Review: "1", Trusted: true}}
		sibling := App{Name: "api-pr", Child: &Child{Parent: "api", Review: "1", Trusted: true}}
		c.change(&review, &api, &sibling)
		d := new(State).Draft(1)
		d.PutSettings(Settings{Domain: "test"})
		for _, app := range []App{{Name: "shop", Source: source, Reviews: &Reviews{}}, api, review, sibling} {
			d.PutApp(app)
		}
		d.PutDomain(Domain{Host: "shop.test", Path: "/api", App: "api"})
		d.PutDomain(Domain{Host: "shop.test", Path: "/ws", App: "shop", Port: 81})
		got := ""
		for _, rt := range d.State().Routes().Routes {
			if rt.Host == "shop-pr.test" && rt.Path != "" {
				got += fmt.Sprintf("%s %s ", rt.Path, rt.App)
			}
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
