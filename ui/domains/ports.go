package domains

import (
	"context"
	"fmt"
	"strings"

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
	port := cluster.PublicPort{Public: f.Int("port", "Public port"), Target: f.Int("target", "Port in the container"),
		Allow: f.List("allow"), UDP: f.Text("protocol") == "udp"}
	if f.Has("protocol") && f.Text("protocol") != port.Protocol() {
		f.Reject("Protocol", "TCP or UDP")
	}
	if err := f.Err(); err != nil {
		return "", err
	}
	if in := (api.OpenPort{Target: port.Target, Allow: port.Allow}); port.UDP {
		_, err = v.API.OpenUDPPort(ctx, a.Name, port.Public, in)
	} else {
		_, err = v.API.OpenPort(ctx, a.Name, port.Public, in)
	}
	return v.AppPath(portsPage(a)), err
}

// portInPath returns the app and the port in the URL, such as 2222 or 53-udp.
func portInPath(ctx context.Context, v *web.Visit) (*api.AppInfo, cluster.PublicPort, error) {
	port, err := cluster.ParsePortMapping(strings.Replace(v.Request.PathValue("port"), "-", "/", 1))
	if err != nil {
		return nil, port, cluster.NotFound("port", "port not found")
	}
	a, err := v.App(ctx)
	return a, port, err
}

func askClosePort(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, port, err := portInPath(ctx, v)
	if err != nil {
		return nil, err
	}
	return web.Confirm(v.AppView(a, "", "Ports", portsPage(a)), &web.Confirmation{Question: fmt.Sprintf("Close port %s?", port.Name()),
		Text: []string{"Its open connections are closed."}, Action: v.Request.URL.EscapedPath(), Button: "Close", Keep: "Cancel",
		Back: v.AppPath(portsPage(a)), Risky: true}, fmt.Sprintf("paas ports close %s -a %s", port.Name(), a.Name)), nil
}

func closePort(ctx context.Context, v *web.Visit) (string, error) {
	a, port, err := portInPath(ctx, v)
	if err != nil {
		return "", err
	}
	if port.UDP {
		return v.AppPath(portsPage(a)), v.API.CloseUDPPort(ctx, a.Name, port.Public)
	}
	return v.AppPath(portsPage(a)), v.API.ClosePort(ctx, a.Name, port.Public)
}
