package nodes

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/ui/web"
)

type joinPage struct {
	Open []cluster.Join
	// Loopback is set if no other host can reach the servers.
	Loopback bool
}

func showJoins(ctx context.Context, v *web.Visit) (*web.View, error) {
	all, err := v.API.Joins(ctx)
	p := &joinPage{Open: slices.DeleteFunc(all, func(j cluster.Join) bool { return j.Used() || j.ExpiresAt.Before(v.Now) })}
	p.Loopback = slices.ContainsFunc(v.Status.Members, func(s api.ServerStatus) bool {
		address, err := netip.ParseAddrPort(s.Address)
		return err == nil && address.Addr().IsLoopback()
	})
	return v.ClusterView("join", "Add a node", "/cluster").With("paas join create --role agent", p), err
}

// createJoin shows the command for the new host once. The token is not an argument of sudo, which other users could read.
func createJoin(ctx context.Context, v *web.Visit) (*web.View, error) {
	f := v.Form()
	in := api.CreateJoin{Role: identity.RoleAgent, TTL: f.Duration("ttl", "Valid for")}
	if f.Text("role") == "server" {
		in.Role = identity.RoleServer
	}
	if err := f.Err(); err != nil {
		return nil, err
	}
	made, err := v.API.CreateJoin(ctx, in)
	if err != nil {
		return nil, err
	}
	token, zone := format.ShellQuote(made.Text), format.ShellQuote(cmp.Or(f.Text("zone"), "default"))
	return web.OutcomeView(v.ClusterView("", "Add a node", "/cluster"), &web.Outcome{Heading: "Run this on the new host",
		Line: fmt.Sprintf("The host needs Linux with systemd, and the paas program of version %s. The token admits 1 node, within %s.",
			v.Status.Version, format.Span(made.ExpiresAt.Sub(v.Now).Round(time.Minute))),
		Values: []web.Value{{ID: "install", Title: "Command", Once: true,
			Text: fmt.Sprintf("PAAS_JOIN=%s sudo --preserve-env=PAAS_JOIN paas install --join %s --zone %s", token, in.Role, zone)}},
		Links: []web.Link{{Address: "/cluster", Name: "Watch it join"}}}, "paas join create --role "+in.Role.String()), nil
}

func revokeJoin(ctx context.Context, v *web.Visit) (string, error) {
	return "/cluster/add", v.API.RevokeJoin(ctx, cluster.TokenID(v.Request.PathValue("id")))
}
