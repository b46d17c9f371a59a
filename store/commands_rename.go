package store

import (
	"fmt"

	"paas/cluster"
)

func (c RenameApp) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if c.To == c.Name {
		return Outcome{}, cluster.Invalid("app_name", "app %s was not renamed", c.Name).Because("the new name is the one that it has").WithHint("choose another name")
	}
	if err := c.To.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := nameFree(d.State(), c.To); err != nil {
		return Outcome{}, err
	}
	if err := app.NoUpgrade("the service was not renamed"); err != nil {
		return Outcome{}, err
	}
	if err := noActiveDeployment(d, c.Name); err != nil {
		return Outcome{}, err
	}
	for b := range d.State().Builds(c.Name) {
		if !b.State.Ended() {
			return Outcome{}, cluster.Conflict("deploy_active", "app %s is being built", c.Name).Because("build %s goes on", b.ID).
				WithHint(fmt.Sprintf("wait for it, or end it: paas builds cancel %s -a %s", b.ID, c.Name))
		}
	}
	app = c.settleLeftovers(d, app)
	if err := c.volumesFollow(d.State(), &app); err != nil {
		return Outcome{}, err
	}
	c.dropTokens(d, c.To)
	c.endAlerts(d, c.To)
	d.RenameApp(app, c.To, c.At)
	c.event(d, cluster.Event{Action: "app.renamed", App: c.To, Target: string(c.To), Text: fmt.Sprintf("app %s renamed to %s", c.Name, c.To),
		Before: string(c.Name), After: string(c.To)})
	return Outcome{}, nil
}

// volumesFollow reports why the app's volumes could not be found under its new name: one of an app that
// is gone has the same name, or the host that has the data looks for it under the old one.
func (c RenameApp) volumesFollow(s *cluster.State, app *cluster.App) error {
	for v := range s.VolumesOf(c.Name) {
		if v.Destroyed || app.Leftovers != nil && app.Leftovers.Volumes[v.ID] {
			continue
		}
		if _, err := s.Volume(c.To, v.Name); err == nil {
			return cluster.Conflict("volume_exists", "app %s was not renamed", c.Name).Because("both it and an earlier app %s have a volume %s", c.To, v.Name).
				WithHint(fmt.Sprintf("choose another name, or destroy that one: paas volumes destroy %s -a %s", v.Name, c.To))
		}
		if n, err := s.Node(v.Node); err == nil && n.FeatureLevel < cluster.LevelRenames {
			return cluster.Conflict("upgrade", "app %s was not renamed", c.Name).Because("host %s has its volume %s and runs version %s, which would not find it", n.Name, v.Name, n.Version).
				WithHint("upgrade " + n.Name + ", then try again")
		}
	}
	return nil
}
