package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"paas/cluster"
)

// TrafficService controls which requests reach an app.
type TrafficService interface {
	// Traffic returns an app's rules. The zero value passes all requests on.
	Traffic(ctx context.Context, app cluster.AppName) (*TrafficInfo, error)
	// ChangeTraffic changes the rules that in names, and leaves the others.
	ChangeTraffic(ctx context.Context, app cluster.AppName, in ChangeTraffic) (*TrafficInfo, error)
	// SetMaintenance turns maintenance mode on or off. While it is on, visitors get a page instead of the app.
	SetMaintenance(ctx context.Context, app cluster.AppName, in SetMaintenance) (*AppInfo, error)
}

// SetMaintenance begins, changes or ends an app's maintenance.
type SetMaintenance struct {
	On   bool   `json:"on"`
	Page string `json:"page,omitempty" doc:"Custom HTML maintenance page of at most 64 KiB; defaults to the router's page"`
}

type setMaintenanceInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body SetMaintenance
}

// TrafficInfo is an app's rules.
type TrafficInfo struct {
	cluster.TrafficRules
	// Password is the password just generated for User. It is returned only once.
	Password cluster.Redacted `json:"password,omitempty"`
	// Notes are remarks on the change, one sentence each.
	Notes []string `json:"notes,omitempty"`
}

// ChangeTraffic holds the rules to change. A nil field keeps a rule, and a pointer to the zero value removes it.
type ChangeTraffic struct {
	User *string `json:"user,omitempty" doc:"Basic auth user name"`
	// Password belongs to User. If it is empty, the server generates one.
	Password cluster.Redacted `json:"password,omitempty" doc:"Basic auth password of 8 to 200 characters; generated if omitted"`
	Allow    *[]string        `json:"allow,omitempty" doc:"IP allowlist, such as 192.0.2.0/24"`
	Deny     *[]string        `json:"deny,omitempty" doc:"IP denylist"`
	Rate     *string          `json:"rate,omitempty" doc:"Rate limit per IP, such as 20/s, 100/m or 1000/h"`
	Sticky   *bool            `json:"sticky,omitempty" doc:"Enable sticky sessions"`
	Cache    *bool            `json:"cache,omitempty" doc:"false turns the response cache off, true restores the default"`
	// CacheAll is a field of its own because released clients send Cache to restore the default.
	CacheAll *bool `json:"cache_all,omitempty" doc:"With cache true: cache all responses that are marked for shared caches"`
}

type changeTrafficInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body ChangeTraffic
}

func addTrafficRoutes(t *table, s TrafficService) {
	handle(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/traffic", name: "show-traffic",
		summary: "Show an app's traffic settings",
		rule:    onApp(cluster.RoleViewer)}, func(ctx context.Context, in *inApp) (*TrafficInfo, error) { return s.Traffic(ctx, in.App) })
	handle(t, spec{method: http.MethodPatch, path: "/v1/apps/{app}/traffic", name: "change-traffic",
		summary: "Change an app's traffic settings",
		rule:    onApp(cluster.RoleDeveloper)}, func(ctx context.Context, in *changeTrafficInput) (*TrafficInfo, error) {
		return s.ChangeTraffic(ctx, in.App, in.Body)
	})
	handle(t, spec{method: http.MethodPut, path: "/v1/apps/{app}/maintenance", name: "set-maintenance",
		summary: "Turn maintenance mode on or off",
		rule:    onApp(cluster.RoleDeveloper)}, func(ctx context.Context, in *setMaintenanceInput) (*AppInfo, error) {
		return s.SetMaintenance(ctx, in.App, in.Body)
	})
}

// rateSchema stands for cluster.Rate in the API's description: it is sent as text.
type rateSchema struct{}

func (rateSchema) Schema(huma.Registry) *huma.Schema {
	return &huma.Schema{Type: huma.TypeString, Description: "Such as 20/s, 100/m or 1000/h"}
}

func (c *Client) Traffic(ctx context.Context, app cluster.AppName) (*TrafficInfo, error) {
	return call[*TrafficInfo](ctx, c, request{path: appPath(app, "traffic")})
}

func (c *Client) ChangeTraffic(ctx context.Context, app cluster.AppName, in ChangeTraffic) (*TrafficInfo, error) {
	return call[*TrafficInfo](ctx, c, request{method: http.MethodPatch, path: appPath(app, "traffic"), in: in})
}

func (c *Client) SetMaintenance(ctx context.Context, app cluster.AppName, in SetMaintenance) (*AppInfo, error) {
	return call[*AppInfo](ctx, c, request{method: http.MethodPut, path: appPath(app, "maintenance"), in: in})
}
