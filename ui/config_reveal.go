package ui

import (
	"context"
	"fmt"
	"net/url"

	"paas/cluster/format"
)

// askRevealConfig asks before a value is read, because the browser prefetches links and the read is audited.
func askRevealConfig(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	key, at := v.request.PathValue("variable"), "/apps/"+string(a.Name)+"/config"
	return confirm(v.appView(a, "", "Config", "/config"), &confirmation{Question: "Reveal " + key + "?",
		Text:   []string{"The audit log records that you have read it."},
		Action: at + "/" + url.PathEscape(key) + "/reveal", Button: "Reveal", Keep: "Cancel", Back: at},
		fmt.Sprintf("paas config get %s -a %s", format.ShellQuote(key), a.Name)), nil
}

func revealConfig(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	found, err := v.api.ConfigValue(ctx, a.Name, v.request.PathValue("variable"))
	if err != nil {
		return nil, err
	}
	o := &outcome{Heading: found.Key, Value: found.Value, Back: "/apps/" + string(a.Name) + "/config"}
	if found.Value == "" {
		o.Line = "The value is empty."
	}
	return outcomeView(v.appView(a, "", "Config", "/config"), o, fmt.Sprintf("paas config get %s -a %s", found.Key, a.Name)), nil
}
