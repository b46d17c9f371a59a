package api

import (
	"context"

	"paas/api/rest"
	"paas/cluster"
)

// DatabaseSettingsService reads the settings of database servers. DatabaseService.ScaleService changes them.
type DatabaseSettingsService interface {
	// DatabaseSettings also succeeds while the database is down. It returns KindConflict for an app.
	DatabaseSettings(ctx context.Context, name cluster.AppName) (*DatabaseSettings, error)
}

// DatabaseSettings lists the settings that users can change, by name.
type DatabaseSettings struct {
	Settings []DatabaseSetting `json:"settings,omitempty"`
	Warnings []string          `json:"warnings,omitempty" doc:"Changes inside the database that have no effect or do not last"`
	// Fixes has the commands of the warnings as data.
	Fixes   cluster.Fixes `json:"fixes,omitempty"`
	Problem string        `json:"problem,omitempty" doc:"Why the current values are unknown"`
}

// DatabaseSetting is one setting of a database server.
type DatabaseSetting struct {
	Name     string `json:"name"`
	Value    string `json:"value,omitempty" doc:"The stored value; empty for the default"`
	Current  string `json:"current,omitempty" doc:"The value that the running database reports"`
	Allowed  string `json:"allowed" doc:"Description of the valid values"`
	Restarts bool   `json:"restarts,omitempty" doc:"A change restarts the database"`
}

var showDatabaseSettingsRoute = rest.Declare[inApp, *DatabaseSettings]("GET /v1/apps/{app}/database-settings",
	"show-database-settings", "List the settings of a database", rest.OnApp(cluster.RoleViewer))

func addDatabaseSettingsRoutes(t *rest.Table, s DatabaseSettingsService) {
	rest.Handle(t, showDatabaseSettingsRoute, s.DatabaseSettings)
}

func (c *Client) DatabaseSettings(ctx context.Context, name cluster.AppName) (*DatabaseSettings, error) {
	return showDatabaseSettingsRoute.Call(ctx, c.rest, inApp{name})
}
