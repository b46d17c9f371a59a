package deploys

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/ui/web"
)

type buildsPage struct{ Rows []buildRow }

type buildRow struct {
	App cluster.AppName
	deployRow
}

// showBuilds lists the newest builds of all apps that the user may see.
func showBuilds(ctx context.Context, v *web.Visit) (*web.View, error) {
	apps, err := v.API.Apps(ctx)
	if err != nil {
		return nil, err
	}
	rows := make([][]buildRow, len(apps))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(16)
	for i := range apps {
		g.Go(func() error {
			builds, err := v.API.Builds(ctx, apps[i].Name)
			for _, b := range builds[:min(5, len(builds))] {
				rows[i] = append(rows[i], buildRow{apps[i].Name, rowOf(&deploy{ID: string(b.ID), Build: &b}, v.Now)})
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	p := &buildsPage{Rows: slices.Concat(rows...)}
	slices.SortFunc(p.Rows, func(a, b buildRow) int { return b.At.Compare(a.At) })
	p.Rows = p.Rows[:min(100, len(p.Rows))]
	page := v.ClusterView("builds", "Builds", "/builds")
	page.Command, page.Body = "paas builds -a APP", p
	return page, nil
}
