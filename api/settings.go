package api

import (
	"context"
	"strings"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/setting"
)

// SettingsService shows and changes the cluster settings.
type SettingsService interface {
	// Settings lists all settings, without the values of secrets.
	Settings(ctx context.Context) ([]Setting, error)
	// ChangeSettings changes all of the given settings or none, and returns the new list. A bad name or value is
	// KindInvalid, and a domain that an app uses is KindConflict.
	ChangeSettings(ctx context.Context, in ChangeSettings) ([]Setting, error)
}

// Setting is a cluster setting.
type Setting struct {
	Name    string `json:"name"`
	Value   string `json:"value" doc:"Empty for a secret, and if the default applies"`
	Set     bool   `json:"set" doc:"Whether it has a value"`
	Secret  bool   `json:"secret,omitempty"`
	Default string `json:"default,omitempty" doc:"Describes what applies without a value"`
	Summary string `json:"summary"`
	Server  string `json:"server,omitempty" doc:"The server whose flag gave the value"`
}

// ChangeSettings holds new values by name.
type ChangeSettings struct {
	Set map[string]cluster.Redacted `json:"set" minProperties:"1" doc:"An empty value restores the default"`
}

var (
	listSettingsRoute = rest.Declare[noInput, []Setting]("GET /v1/settings", "list-settings",
		"List the cluster settings", rest.OnCluster(cluster.RoleViewer))
	changeSettingsRoute = rest.Declare[withBody[ChangeSettings], []Setting]("PATCH /v1/settings", "change-settings",
		"Change cluster settings", rest.OnCluster(cluster.RoleOwner))
)

func addSettingsRoutes(t *rest.Table, s SettingsService) {
	rest.Handle(t, listSettingsRoute, s.Settings)
	rest.Handle(t, changeSettingsRoute, s.ChangeSettings)
}

func (c *Client) Settings(ctx context.Context) ([]Setting, error) {
	return listSettingsRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) ChangeSettings(ctx context.Context, in ChangeSettings) ([]Setting, error) {
	return changeSettingsRoute.Call(ctx, c.rest, withBody[ChangeSettings]{in})
}

// DescribeSettings lists all settings with their values, except for those of secrets.
func DescribeSettings(values setting.Values) (all []Setting) {
	for _, k := range setting.Keys() {
		s := Setting{Name: k.Name, Set: values[k.Name] != "", Secret: k.Secret, Default: k.Default, Summary: k.Summary}
		if !k.Secret {
			s.Value = values[k.Name]
		}
		all = append(all, s)
	}
	return all
}

// Text returns the value or the default in one line.
func (s Setting) Text() string {
	switch {
	case !s.Set:
		return s.Default
	case s.Secret:
		return cluster.Redacted("").String()
	case strings.Contains(s.Value, "\n"):
		return "PEM certificate"
	}
	return s.Value
}
