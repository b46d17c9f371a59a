package deploys

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

type buildsPage struct {
	Rows  []buildRow
	State web.Choice
	Pager web.Pager
}

type buildRow struct {
	App cluster.AppName
	deployRow
}

// showBuilds lists the builds of all apps that the user may see, newest first.
func showBuilds(ctx context.Context, v *web.Visit) (*web.View, error) {
	builds, err := v.API.ListBuilds(ctx, api.BuildQuery{Query: v.Paging(), State: v.Filter("state")})
	if err != nil {
		return nil, err
	}
	p := &buildsPage{State: v.Choice("state", "State", "running", "succeeded", "failed", "cancelled"),
		Pager: web.PagerOf(v, "builds", builds)}
	page := v.ClusterView("builds", "Builds", "/builds").With("paas builds -a APP", p)
	for _, b := range builds.Items {
		p.Rows = append(p.Rows, buildRow{b.App, rowOf(&deploy{ID: string(b.ID), Build: &b}, v.Now)})
		if !b.State.Ended() {
			page.Watch = append(page.Watch, string(b.App))
		}
	}
	page.Request = "/v1/builds"
	return page, nil
}
