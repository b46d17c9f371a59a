package apps

import (
	"context"
	"fmt"
	"net/url"

	"paas/cluster/format"
	"paas/ui/web"
)

// askRevealConfig asks before a value is read, because the browser prefetches links and the read is audited.
func askRevealConfig(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	key, at := v.Request.PathValue("variable"), "/apps/"+string(a.Name)+"/config"
	return web.Confirm(v.AppView(a, "", "Config", "/config"), &web.Confirmation{Question: "Reveal " + key + "?",
		Text:   []string{"The audit log records that you have read it."},
		Action: at + "/" + url.PathEscape(key) + "/reveal", Button: "Reveal", Keep: "Cancel", Back: at},
		fmt.Sprintf("paas config get %s -a %s", format.ShellQuote(key), a.Name)), nil
}

func revealConfig(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	found, err := v.API.ConfigValue(ctx, a.Name, v.Request.PathValue("variable"))
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: found.Key, Values: []web.Value{{ID: "value", Title: "Value", Text: found.Value}},
		Back: "/apps/" + string(a.Name) + "/config"}
	if found.Value == "" {
		o.Line = "The value is empty."
	}
	return web.OutcomeView(v.AppView(a, "", "Config", "/config"), o, fmt.Sprintf("paas config get %s -a %s", found.Key, a.Name)), nil
}
