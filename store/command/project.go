package command

import (
	"slices"

	"paas/cluster"
)

// JoinProject makes an app a service of a project, and links it to other services without a variable. Links that
// exist are kept.
type JoinProject struct {
	By
	App    cluster.AppName
	Member cluster.ProjectMember
	Links  []cluster.AppName
}

func (c JoinProject) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	app.Project, app.Links = &c.Member, slices.Clone(app.Links)
	for _, to := range c.Links {
		if _, err := liveApp(d, to); err != nil {
			return Outcome{}, err
		}
		if link, exists := app.LinkTo(to); !exists {
			app.Links, app.NextLink = append(app.Links, link), (link.Number+1)%cluster.LinkNumbers
		}
	}
	d.PutApp(app)
	return Outcome{}, nil
}
