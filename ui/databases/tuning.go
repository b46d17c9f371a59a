package databases

import (
	"context"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster/format"
	"paas/services"
	"paas/ui/web"
)

type tuningPage struct {
	App *api.AppInfo
	*api.DatabaseSettings
}

func showTuning(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := database(ctx, v)
	if err != nil {
		return nil, err
	}
	all, err := v.API.DatabaseSettings(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	var changed, others []api.DatabaseSetting
	for _, s := range all.Settings {
		if s.Value != "" {
			changed = append(changed, s)
		} else {
			others = append(others, s)
		}
	}
	all.Settings = slices.Concat(changed, others)
	return v.AppView(a, "tuning", "Tuning", "/tuning").With("paas databases config "+string(a.Name)+" --all", &tuningPage{a, all}), nil
}

func askTuning(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := database(ctx, v)
	if err != nil {
		return nil, err
	}
	recipe, err := services.Find(a.Service.Kind)
	if err != nil {
		return nil, err
	}
	lines := v.Form().Lines("settings")
	changes, err := services.ParseAssignments(a.Name, lines)
	if err != nil {
		return nil, err
	}
	preview, err := recipe.PreviewSettings(&a.App, a.Release, changes)
	if err != nil {
		return nil, err
	}
	command := "paas databases config " + string(a.Name)
	for _, line := range lines {
		command += " " + format.ShellQuote(line)
	}
	return web.Confirm(v.AppView(a, "", "Tuning", "/tuning"), &web.Confirmation{Question: "Change the settings of " + string(a.Name) + "?",
		Text: append(preview.Changes, preview.Effect), Action: v.AppPath("/tuning"), Fields: map[string]string{"settings": strings.Join(lines, "\n")},
		Button: "Change", Keep: "Cancel", Back: v.AppPath("/tuning"), Risky: preview.Restarts}, command), nil
}

func changeTuning(ctx context.Context, v *web.Visit) (string, error) {
	changes, err := services.ParseAssignments(v.AppName(), v.Form().Lines("settings"))
	if err != nil {
		return "", err
	}
	res, err := v.API.ScaleService(ctx, v.AppName(), api.ScaleService{Settings: changes})
	return web.AfterChange(res, v.AppPath("/tuning")), err
}
