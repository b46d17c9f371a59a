package api

import (
	"context"
	"net/http"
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

type changeSettingsInput struct{ Body ChangeSettings }

func addSettingsRoutes(t *rest.Table, s SettingsService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/settings", Name: "list-settings",
		Summary: "List the cluster settings", Rule: rest.OnCluster(cluster.RoleViewer),
	}, func(ctx context.Context, _ *noInput) ([]Setting, error) { return list(s.Settings(ctx)) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPatch, Path: "/v1/settings", Name: "change-settings",
		Summary: "Change cluster settings", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, in *changeSettingsInput) ([]Setting, error) {
		return list(s.ChangeSettings(ctx, in.Body))
	})
}

func (c *Client) Settings(ctx context.Context) ([]Setting, error) {
	return rest.Call[[]Setting](ctx, c.rest, rest.Request{Path: "/v1/settings"})
}

func (c *Client) ChangeSettings(ctx context.Context, in ChangeSettings) ([]Setting, error) {
	return rest.Call[[]Setting](ctx, c.rest, rest.Request{Method: http.MethodPatch, Path: "/v1/settings", Body: in})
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
