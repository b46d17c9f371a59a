package projects

import (
	"context"

	"paas/api"
	"paas/api/paging"
	"paas/ui/web"
)

type listPage struct {
	Cards []Card
	Pager web.Pager
}

func showList(ctx context.Context, v *web.Visit) (*web.View, error) {
	all, err := v.API.Projects(ctx)
	if err != nil {
		return nil, err
	}
	apps, err := v.AppSummaries(ctx, api.AppQuery{})
	if err != nil {
		return nil, err
	}
	q := v.Paging()
	matches := q.Matcher()
	listed, err := paging.Slice("projects", q, Cards(all, apps), func(c *Card) (paging.Key, bool) {
		return paging.Key{Rank: int64(c.rank()), Name: string(c.Name)}, matches(string(c.Name))
	})
	if err != nil {
		return nil, err
	}
	Describe(ctx, v, listed.Items)
	page := v.ClusterView("projects", "Projects", "/").With("paas projects", listPage{listed.Items, web.PagerOf(v, "projects", listed)})
	page.Request, page.Watch = "/v1/projects", AppsOf(listed.Items)
	return page, nil
}

// AppsOf returns the names of the apps that cards show.
func AppsOf(cards []Card) (names []string) {
	for _, c := range cards {
		for _, row := range c.Services {
			names = append(names, string(row.App))
		}
	}
	return names
}
