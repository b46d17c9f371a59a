package command

import (
	"cmp"
	"fmt"
	"slices"

	"paas/cluster"
)

// RenameApp renames an app and all its records. It is refused while the app is being built or deployed. Replicas keep
// running.
type RenameApp struct {
	By
	Name cluster.AppName
	To   cluster.AppName
}

func (c RenameApp) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if c.To == c.Name {
		return Outcome{}, cluster.Invalid("app_name", "app %s was not renamed", c.Name).
			Because("it already has that name").WithHint("choose another name")
	}
	if err := c.To.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := nameFree(d.State(), c.To); err != nil {
		return Outcome{}, err
	}
	if err := cmp.Or(app.NoUpgrade("the database was not renamed"), app.NoChild("nothing was renamed")); err != nil {
		return Outcome{}, err
	}
	if err := noActiveDeployment(d, c.Name); err != nil {
		return Outcome{}, err
	}
	for b := range d.State().Builds(c.Name) {
		if !b.State.Ended() {
			return Outcome{}, cluster.Conflict("deploy_active", "app %s is being built", c.Name).
				Because("build %s is in progress", b.ID).
				WithHint(fmt.Sprintf("wait for it, or cancel it: paas builds cancel %s -a %s", b.ID, c.Name))
		}
	}
	app = c.settleLeftovers(d, app)
	if err := c.checkVolumes(d.State(), &app); err != nil {
		return Outcome{}, err
	}
	c.dropTokens(d, c.To)
	c.endAlerts(d, c.To)
	d.RenameApp(app, c.To, c.At)
	d.RenameGuest(c.Name, c.To)
	c.event(d, cluster.Event{Action: "app.renamed", App: c.To, Target: string(c.To),
		Text:   fmt.Sprintf("app %s renamed to %s", c.Name, c.To),
		Before: string(c.Name), After: string(c.To)})
	return Outcome{}, nil
}

// checkVolumes checks that the app's volumes can be found under its new name. They cannot if a destroyed app left a
// volume of the same name, or if the volume's host is too old and looks it up by the old name.
func (c RenameApp) checkVolumes(s *cluster.State, app *cluster.App) error {
	for v := range s.VolumesOf(c.Name) {
		if v.Destroyed || app.Leftovers != nil && app.Leftovers.Volumes[v.ID] {
			continue
		}
		if _, err := s.Volume(c.To, v.Name); err == nil {
			return cluster.Conflict("volume_exists", "app %s was not renamed", c.Name).
				Because("both it and a previous app %s have a volume %s", c.To, v.Name).
				WithHint(fmt.Sprintf("choose another name, or destroy the old volume: paas volumes destroy %s -a %s", v.Name, c.To))
		}
		if n, err := s.Node(v.Node); err == nil && n.FeatureLevel < cluster.LevelRenames {
			return cluster.Conflict("upgrade", "app %s was not renamed", c.Name).
				Because("node %s holds its volume %s and runs version %s, which does not support renames", n.Name, v.Name, n.Version).
				WithHint("upgrade " + n.Name + ", then try again")
		}
	}
	return nil
}

// removeAlertRules removes the rules that are only about a destroyed app. The event keeps the query.
func (b By) removeAlertRules(d *cluster.Draft, app cluster.AppName) {
	if d.State().Settings().FeatureLevel < cluster.LevelRecovery {
		return
	}
	for _, r := range d.State().AlertRules() {
		if r.IsAbout(app) {
			d.RemoveAlertRule(r.Name)
			b.event(d, cluster.Event{Action: "alert.removed", Target: string(r.Name), Before: r.Query,
				Text: fmt.Sprintf("alert rule %s removed with app %s; its query was: %s", r.Name, app, r.Query)})
		}
	}
}

// endAlerts ends the alerts about a free name that an app is about to take, so that it does not inherit them.
func (b By) endAlerts(d *cluster.Draft, name cluster.AppName) {
	if d.State().Settings().FeatureLevel < cluster.LevelRecovery {
		return
	}
	end := ChangeAlerts{By: b}
	for a := range d.State().Alerts() {
		if a.Labels["app"] == string(name) {
			end.Ended = append(end.Ended, a.ID)
		}
	}
	_, _ = end.apply(d) // it can only report that none was firing
}

// settleLeftovers prepares a rename, and returns the changed app. Leftovers that it uses go with it. The others stay
// under the old name, where no app makes new backups of them.
func (b By) settleLeftovers(d *cluster.Draft, app cluster.App) cluster.App {
	if app.Leftovers == nil {
		return app
	}
	for v := range d.State().VolumesOf(app.Name) {
		if v.Attached() {
			d.HandOver(v)
		} else if app.Leftovers.Volumes[v.ID] && !v.Destroyed {
			b.endArchives(d, app.Name, v.Name)
		}
	}
	now, _ := liveApp(d, app.Name) // the caller has found it
	return now
}

// guardLeftovers removes a destroyed app from its tokens if earlier apps left data under its name. Without the app,
// that data cannot be distinguished from its own.
func (b By) guardLeftovers(d *cluster.Draft, app cluster.AppName) {
	s := d.State()
	if s.Settings().FeatureLevel < cluster.LevelRecovery {
		return
	}
	left := slices.ContainsFunc(slices.Collect(s.VolumesOf(app)), s.IsLeftover)
	for x := range s.Archives() {
		left = left || x.App == app && s.IsLeftoverArchive(x)
	}
	if left {
		b.dropTokens(d, app)
	}
}
