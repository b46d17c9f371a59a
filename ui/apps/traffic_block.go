package apps

import (
	"context"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// blockOf returns the change that blocks the address of a request's form, or else its user agent.
func blockOf(v *web.Visit) api.ChangeTraffic {
	if address := v.Request.FormValue("address"); address != "" {
		return api.ChangeTraffic{Block: &api.Denied{Addresses: []string{address}}}
	}
	return api.ChangeTraffic{Block: &api.Denied{Agents: []string{v.Request.FormValue("agent")}}}
}

func askBlock(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	if err := blockOf(v).ApplyTo(&cluster.TrafficRules{}); err != nil {
		return nil, err
	}
	at, address, agent := "/apps/"+string(a.Name), v.Request.FormValue("address"), v.Request.FormValue("agent")
	c := &web.Confirmation{Question: "Block " + address + "?", Text: []string{"Its requests to " + string(a.Name) + " will get status 403."},
		Warning: "If it belongs to a CDN, a proxy or an office, this blocks everyone behind it.",
		Action:  at + "/traffic/block", Fields: map[string]string{"address": address, "agent": agent},
		Button: "Block", Keep: "Cancel", Back: at + "/requests"}
	argument := address
	if address == "" {
		c.Question, c.Text[0] = "Block this user agent?", "Requests will get status 403 if their user agent contains “"+agent+"”."
		c.Warning = "If it is the user agent of a browser, this blocks everyone who uses that browser."
		argument = "--agent '" + strings.ReplaceAll(agent, "'", `'"'"'`) + "'"
	}
	c.Text = append(c.Text, "You can remove the rule in the app's settings.")
	return web.Confirm(v.AppView(a, "", "Block", "/requests"), c, "paas traffic block "+argument+" -a "+string(a.Name)), nil
}

func block(ctx context.Context, v *web.Visit) (*web.View, error) {
	return saveTraffic(ctx, v, blockOf(v), "Client blocked")
}
