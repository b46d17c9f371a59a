package store

import (
	"fmt"
	"slices"

	"paas/cluster"
)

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
// nothing tells that data from its own.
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
