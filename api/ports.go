package api

import (
	"context"
	"net/http"
	"strconv"

	"paas/cluster"
)

// PortService manages the public TCP ports of apps and databases.
type PortService interface {
	// Ports lists an app's public ports, sorted.
	Ports(ctx context.Context, app cluster.AppName) ([]PortInfo, error)
	// OpenPort opens a port on all routers, or replaces its target and allowed addresses. It returns KindConflict if
	// the port is reserved or belongs to another app.
	OpenPort(ctx context.Context, app cluster.AppName, port int, in OpenPort) (*PortInfo, error)
	// ClosePort closes a port and its connections. It returns KindNotFound if the app does not have it.
	ClosePort(ctx context.Context, app cluster.AppName, port int) error
}

// OpenPort describes a public port.
type OpenPort struct {
	Target int      `json:"target,omitempty" doc:"The container's port; by default a database's own, or else the public one"`
	Allow  []string `json:"allow" doc:"The clients' addresses and CIDR ranges; 0.0.0.0/0 and ::/0 allow everybody"`
}

// PortInfo is a public port with its status.
type PortInfo struct {
	cluster.PublicPort
	// Problems explain why clients may not get through, such as a router that cannot listen on the port.
	Problems []string `json:"problems,omitempty"`
}

type publicPortInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Port int             `path:"port" minimum:"1" maximum:"65535" doc:"The public port"`
}

type openPortInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Port int             `path:"port" minimum:"1" maximum:"65535" doc:"The public port"`
	Body OpenPort
}

func addPortRoutes(t *table, s PortService) {
	handle(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/ports", name: "list-ports",
		summary: "List an app's public TCP ports",
		rule:    onApp(cluster.RoleViewer)}, func(ctx context.Context, in *inApp) ([]PortInfo, error) {
		return list(s.Ports(ctx, in.App))
	})
	handle(t, spec{method: http.MethodPut, path: "/v1/apps/{app}/ports/{port}", name: "open-port",
		summary: "Open a public TCP port for a list of addresses", clusterResource: true,
		rule: onCluster(cluster.RoleOperator)}, func(ctx context.Context, in *openPortInput) (*PortInfo, error) {
		return s.OpenPort(ctx, in.App, in.Port, in.Body)
	})
	perform(t, spec{method: http.MethodDelete, path: "/v1/apps/{app}/ports/{port}", name: "close-port",
		summary: "Close a public TCP port",
		rule:    onApp(cluster.RoleDeveloper)}, func(ctx context.Context, in *publicPortInput) error {
		return s.ClosePort(ctx, in.App, in.Port)
	})
}

func (c *Client) Ports(ctx context.Context, app cluster.AppName) ([]PortInfo, error) {
	return call[[]PortInfo](ctx, c, request{path: appPath(app, "ports")})
}

func (c *Client) OpenPort(ctx context.Context, app cluster.AppName, port int, in OpenPort) (*PortInfo, error) {
	return call[*PortInfo](ctx, c, request{method: http.MethodPut, path: appPath(app, "ports", strconv.Itoa(port)), in: in})
}

func (c *Client) ClosePort(ctx context.Context, app cluster.AppName, port int) error {
	return c.send(ctx, request{method: http.MethodDelete, path: appPath(app, "ports", strconv.Itoa(port))})
}
