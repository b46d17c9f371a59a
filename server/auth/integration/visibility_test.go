package integration

import (
	"context"
	"fmt"
	"testing"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
	"paas/server/servertest"
)

// walk follows the cursors of a list with one item on each page, and returns the names of the items.
func walk[T any](t *testing.T, list func(paging.Query) (paging.Page[T], error), name func(T) any) string {
	t.Helper()
	var names []any
	for q := (paging.Query{Limit: 1}); ; {
		p, err := list(q)
		if err != nil || p.Offset != len(names) {
			t.Fatalf("after %v: %+v, %v", names, p, err)
		}
		for _, item := range p.Items {
			names = append(names, name(item))
		}
		if q.Cursor = p.Next; q.Cursor == "" {
			if p.Total != len(names) {
				t.Errorf("the total of %v is %d", names, p.Total)
			}
			return fmt.Sprint(names)
		}
	}
}

// pagedLists returns the apps, healthy apps, builds, domains and volumes that c sees.
func pagedLists(ctx context.Context, t *testing.T, c *api.Client) [5]string {
	return [5]string{
		walk(t, func(q paging.Query) (paging.Page[api.AppInfo], error) { return c.ListApps(ctx, api.AppQuery{Query: q}) },
			func(a api.AppInfo) any { return a.Name }),
		walk(t, func(q paging.Query) (paging.Page[api.AppSummary], error) {
			return c.AppSummaries(ctx, api.AppQuery{Query: q, Health: []string{"healthy"}})
		}, func(a api.AppSummary) any { return a.Name }),
		walk(t, func(q paging.Query) (paging.Page[cluster.Build], error) {
			return c.ListBuilds(ctx, api.BuildQuery{Query: q})
		},
			func(b cluster.Build) any { return b.App }),
		walk(t, func(q paging.Query) (paging.Page[api.DomainInfo], error) {
			return c.ListDomains(ctx, api.DomainQuery{Query: q})
		},
			func(d api.DomainInfo) any { return d.Host }),
		walk(t, func(q paging.Query) (paging.Page[api.VolumeInfo], error) {
			return c.ListVolumes(ctx, api.VolumeQuery{Query: q})
		},
			func(v api.VolumeInfo) any { return v.App }),
	}
}

func TestPagesAndTotalsHoldOnlyWhatTheCallerMaySee(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		for _, app := range []cluster.AppName{"shop", "blog", "wiki"} {
			h.CreateApp(app)
			must(h.Client.AddDomain(ctx, app, api.AddDomain{Host: cluster.Hostname(app + ".test")}))
			must(h.Client.CreateVolume(ctx, app, api.CreateVolume{Name: "data"}))
		}
		pagedLists(ctx, t, h.Client) // fills the caches
		h.MustDeploy("blog", map[string]string{"Procfile": "web: serve\n"})
		h.MustDeploy("shop", map[string]string{"Procfile": "web: serve\n"})
		want := [5]string{"[blog shop wiki]", "[blog shop]", "[shop blog]",
			"[blog.localhost blog.test shop.localhost shop.test wiki.localhost wiki.test]", "[blog shop wiki]"}
		if got := pagedLists(ctx, t, h.Client); got != want {
			t.Errorf("an owner sees %q", got)
		}
		token, err := h.Client.CreateToken(ctx, api.CreateToken{Name: "ci", Scope: cluster.ScopeRead, Apps: []cluster.AppName{"shop", "wiki"}})
		must(token, err)
		want = [5]string{"[shop wiki]", "[shop]", "[shop]", "[shop.localhost shop.test wiki.localhost wiki.test]", "[shop wiki]"}
		if got := pagedLists(ctx, t, h.As(token.Text)); got != want {
			t.Errorf("a token for 2 apps sees %q", got)
		}
		_, err = h.As(token.Text).ListBuilds(ctx, api.BuildQuery{App: "blog"})
		servertest.WantKind(t, err, cluster.KindForbidden, "")

		must(nil, h.Client.DestroyApp(ctx, "wiki", "wiki"))
		if left, err := h.Client.ListVolumes(ctx, api.VolumeQuery{AppGone: true}); err != nil || left.Total != 1 || left.Items[0].App != "wiki" {
			t.Errorf("the volumes of destroyed apps are %+v, %v", left, err)
		}
	})
}

// A token for one app must not reveal the names of other apps.
func TestUsageHidesOtherApps(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.CreateApp("shop")
		made, err := h.Client.CreateToken(t.Context(),
			api.CreateToken{Name: "ci", Scope: cluster.ScopeRead, Apps: []cluster.AppName{"blog"}})
		if err != nil {
			t.Fatal(err)
		}
		ci := h.As(made.Text)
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
