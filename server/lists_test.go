package server

import (
	"context"
	"fmt"
	"testing"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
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
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		for _, app := range []cluster.AppName{"shop", "blog", "wiki"} {
			h.createApp(app)
			must(h.client.AddDomain(ctx, app, api.AddDomain{Host: cluster.Hostname(app + ".test")}))
			must(h.client.CreateVolume(ctx, app, api.CreateVolume{Name: "data"}))
		}
		pagedLists(ctx, t, h.client) // fills the caches
		h.mustDeploy("blog", map[string]string{"Procfile": "web: serve\n"})
		h.mustDeploy("shop", map[string]string{"Procfile": "web: serve\n"})
		want := [5]string{"[blog shop wiki]", "[blog shop]", "[shop blog]",
			"[blog.localhost blog.test shop.localhost shop.test wiki.localhost wiki.test]", "[blog shop wiki]"}
		if got := pagedLists(ctx, t, h.client); got != want {
			t.Errorf("an owner sees %q", got)
		}
		token, err := h.client.CreateToken(ctx, api.CreateToken{Name: "ci", Scope: cluster.ScopeRead, Apps: []cluster.AppName{"shop", "wiki"}})
		must(token, err)
		want = [5]string{"[shop wiki]", "[shop]", "[shop]", "[shop.localhost shop.test wiki.localhost wiki.test]", "[shop wiki]"}
		if got := pagedLists(ctx, t, h.as(token.Text)); got != want {
			t.Errorf("a token for 2 apps sees %q", got)
		}
		_, err = h.as(token.Text).ListBuilds(ctx, api.BuildQuery{App: "blog"})
		wantKind(t, err, cluster.KindForbidden, "")

		must(nil, h.client.DestroyApp(ctx, "wiki", "wiki"))
		if left, err := h.client.ListVolumes(ctx, api.VolumeQuery{AppGone: true}); err != nil || left.Total != 1 || left.Items[0].App != "wiki" {
			t.Errorf("the volumes of destroyed apps are %+v, %v", left, err)
		}
	})
}
