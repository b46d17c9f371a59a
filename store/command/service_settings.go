package command

import (
	"cmp"
	"fmt"
	"maps"

	"paas/cluster"
)

// ConfigureService replaces cluster.Service.Settings, also in the archive of the service's backups. It is refused during an
// upgrade, whose other service would lack them.
type ConfigureService struct {
	By
	App      cluster.AppName
	Settings map[string]string
	// Release is set if the change needs a restart. Its By and App are ignored.
	Release *CreateRelease
}

func (c ConfigureService) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveService(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	next := *app.Service
	next.Settings = nil
	if len(c.Settings) > 0 {
		next.Settings = maps.Clone(c.Settings)
	}
	changes := app.Service.SettingChanges(next)
	if changes == nil && c.Release == nil {
		return Outcome{}, errUnchanged
	}
	if err := cmp.Or(next.ValidateSettings(), app.NoUpgrade("no setting was changed")); err != nil {
		return Outcome{}, err
	}
	if changes != nil {
		replaceService(d, &app, next)
		d.PutApp(app)
		c.event(d, cluster.Event{Action: "service.configured", App: c.App, Text: fmt.Sprintf("settings of %s changed: %s", c.App, list(changes))})
	}
	if c.Release == nil {
		return Outcome{}, nil
	}
	release := *c.Release
	release.By, release.App = c.By, c.App
	return release.apply(d)
}

// replaceService sets the service of app, which the caller stores, and of its archive.
func replaceService(d *cluster.Draft, app *cluster.App, service cluster.Service) {
	app.Service = &service
	if found := d.State().ArchiveOf(app.Name, service.Volume()); found != nil {
		archive := *found
		archive.Service = &service
		d.PutArchive(archive)
	}
}

// adoptStartSettings copies the settings of a database's current release. No release has any below LevelDatabaseSettings.
func adoptStartSettings(d *cluster.Draft, app *cluster.App) {
	if r, err := d.State().Release(app.Name, app.Current); err == nil && app.Service != nil {
		if next := app.Service.InRelease(r); !maps.Equal(next.StartSettings, app.Service.StartSettings) {
			replaceService(d, app, next)
		}
	}
}
