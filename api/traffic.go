package api

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"paas/api/rest"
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

// TrafficInfo is an app's rules.
type TrafficInfo struct {
	cluster.TrafficRules
	// Password is the password just generated for User. It is returned only once.
	Password cluster.Redacted `json:"password,omitempty"`
	// Notes are remarks on the change, one sentence each.
	Notes []string `json:"notes,omitempty"`
	// Fixes has the commands of the notes as data.
	Fixes cluster.Fixes `json:"fixes,omitempty"`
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

	Timeout        *string   `json:"timeout,omitempty" doc:"Time that a response may take to begin, from 1s to 1h"`
	IdleTimeout    *string   `json:"idle_timeout,omitempty" doc:"Longest pause in an upload or a response, from 1s to 1h"`
	MaxBody        *string   `json:"max_body,omitempty" doc:"Size limit of a request body, such as 10M"`
	MaxConnections *string   `json:"max_connections,omitempty" doc:"Limit of WebSockets and event streams on each router, such as 500"`
	Headers        *[]string `json:"headers,omitempty" doc:"All response headers, each as Name: value"`
	SetHeaders     *[]string `json:"set_headers,omitempty" doc:"Response headers to add or replace; one without a value is removed"`

	SignIn *bool     `json:"sign_in,omitempty" doc:"Admit only users with a role in the app; false also removes the exceptions"`
	Except *[]string `json:"except,omitempty" doc:"All path prefixes that need no sign-in, such as /webhooks"`

	DenyAgents *[]string `json:"deny_agents,omitempty" doc:"All texts that a User-Agent must not contain, such as ExampleBot"`
	DenyPaths  *[]string `json:"deny_paths,omitempty" doc:"All denied path prefixes, such as /wp-admin"`
	LogAddress *string   `json:"log_address,omitempty" doc:"How much of a client's address is logged: full, short or none"`
	Block      *Denied   `json:"block,omitempty" doc:"Entries to add to the denylists"`
	Unblock    *Denied   `json:"unblock,omitempty" doc:"Entries to remove from the denylists"`
}

// Denied has entries of an app's denylists.
type Denied struct {
	Addresses []string `json:"addresses,omitempty" doc:"IP addresses and ranges"`
	Agents    []string `json:"agents,omitempty" doc:"Parts of user agents"`
	Paths     []string `json:"paths,omitempty" doc:"Path prefixes"`
}

var (
	showTrafficRoute = rest.Declare[inApp, *TrafficInfo]("GET /v1/apps/{app}/traffic", "show-traffic",
		"Show an app's traffic settings", rest.OnApp(cluster.RoleViewer))
	changeTrafficRoute = rest.Declare[appBody[ChangeTraffic], *TrafficInfo]("PATCH /v1/apps/{app}/traffic",
		"change-traffic", "Change an app's traffic settings", rest.OnApp(cluster.RoleDeveloper))
	setMaintenanceRoute = rest.Declare[appBody[SetMaintenance], *AppInfo]("PUT /v1/apps/{app}/maintenance",
		"set-maintenance", "Turn maintenance mode on or off", rest.OnApp(cluster.RoleDeveloper))
)

func addTrafficRoutes(t *rest.Table, s TrafficService) {
	rest.Handle(t, showTrafficRoute, s.Traffic)
	rest.Handle(t, changeTrafficRoute, s.ChangeTraffic)
	rest.Handle(t, setMaintenanceRoute, s.SetMaintenance)
}

// rateSchema stands for cluster.Rate in the API's description: it is sent as text.
type rateSchema struct{}

func (rateSchema) Schema(huma.Registry) *huma.Schema {
	return &huma.Schema{Type: huma.TypeString, Description: "Such as 20/s, 100/m or 1000/h"}
}

func (c *Client) Traffic(ctx context.Context, app cluster.AppName) (*TrafficInfo, error) {
	return showTrafficRoute.Call(ctx, c.rest, inApp{app})
}

func (c *Client) ChangeTraffic(ctx context.Context, app cluster.AppName, in ChangeTraffic) (*TrafficInfo, error) {
	return changeTrafficRoute.Call(ctx, c.rest, appBody[ChangeTraffic]{app, in})
}

func (c *Client) SetMaintenance(ctx context.Context, app cluster.AppName, in SetMaintenance) (*AppInfo, error) {
	return setMaintenanceRoute.Call(ctx, c.rest, appBody[SetMaintenance]{app, in})
}
