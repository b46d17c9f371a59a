package domains

import (
	"context"
	"fmt"
	"strconv"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// portsPage returns the page of a that lists its ports, relative to the app.
func portsPage(a *api.AppInfo) string {
	if a.Service != nil {
		return "/connect"
	}
	return "/domains"
}

func openPort(ctx context.Context, v *web.Visit) (string, error) {
	a, err := v.App(ctx)
	if err != nil {
		return "", err
	}
	f := v.Form()
	port, in := f.Int("port", "Public port"), api.OpenPort{Target: f.Int("target", "Port in the container"), Allow: f.List("allow")}
	if err := f.Err(); err != nil {
		return "", err
	}
	_, err = v.API.OpenPort(ctx, a.Name, port, in)
	return v.AppPath(portsPage(a)), err
}

// portInPath returns the app and the port in the URL.
func portInPath(ctx context.Context, v *web.Visit) (*api.AppInfo, int, error) {
	port, err := strconv.Atoi(v.Request.PathValue("port"))
	if err != nil {
		return nil, 0, cluster.NotFound("port", "port not found")
	}
	a, err := v.App(ctx)
	return a, port, err
}

func askClosePort(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, port, err := portInPath(ctx, v)
	if err != nil {
		return nil, err
	}
	return web.Confirm(v.AppView(a, "", "Ports", portsPage(a)), &web.Confirmation{Question: fmt.Sprintf("Close port %d?", port),
		Text: []string{"Its open connections are closed."}, Action: v.Request.URL.EscapedPath(), Button: "Close", Keep: "Cancel",
		Back: v.AppPath(portsPage(a)), Risky: true}, fmt.Sprintf("paas ports close %d -a %s", port, a.Name)), nil
}

func closePort(ctx context.Context, v *web.Visit) (string, error) {
	a, port, err := portInPath(ctx, v)
	if err != nil {
		return "", err
	}
	return v.AppPath(portsPage(a)), v.API.ClosePort(ctx, a.Name, port)
}
