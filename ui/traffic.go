package ui

import (
	"context"
	"fmt"
	"strings"

	"paas/api"
)

// changeTraffic sets all rules but the password, which has forms of its own.
func changeTraffic(ctx context.Context, v *visit) (string, error) {
	words := func(name string) *[]string {
		list := strings.FieldsFunc(v.request.PostFormValue(name), func(r rune) bool {
			return r == ',' || r == ' ' || r == '\n' || r == '\r'
		})
		return &list
	}
	rate, sticky := strings.TrimSpace(v.request.PostFormValue("rate")), v.request.PostFormValue("sticky") != ""
	_, err := v.api.ChangeTraffic(ctx, v.appInPath(),
		api.ChangeTraffic{Allow: words("allow"), Deny: words("deny"), Rate: &rate, Sticky: &sticky})
	return v.settings(), err
}

// makePassword protects the app with a generated password, which the page shows once.
func makePassword(ctx context.Context, v *visit) (*view, error) {
	user := v.request.PostFormValue("user")
	info, err := v.api.ChangeTraffic(ctx, v.appInPath(), api.ChangeTraffic{User: &user})
	if err != nil {
		return nil, err
	}
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	o := &outcome{Heading: string(a.Name) + " now requires basic auth",
		Line: "The user name is " + info.User + ".", Password: info.Password.Reveal(), Back: v.settings()}
	return outcomeView(v.appView(a, "settings", "Settings", "/settings"), o,
		fmt.Sprintf("paas traffic set --basic-auth %s -a %s", info.User, a.Name)), nil
}

// endPassword removes the app's password.
func endPassword(ctx context.Context, v *visit) (string, error) {
	_, err := v.api.ChangeTraffic(ctx, v.appInPath(), api.ChangeTraffic{User: new(string)})
	return v.settings(), err
}

func askMaintenance(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	at := "/apps/" + string(a.Name)
	return confirm(v.appView(a, "", "Maintenance", ""), &confirmation{Question: "Turn on maintenance mode for " + string(a.Name) + "?",
		Text: []string{"Visitors see a maintenance page until you turn it off. Replicas keep running, and you can " +
			"still deploy."},
		Long:   &longField{Name: "page", Label: "Custom HTML page (optional)", Placeholder: "<!doctype html>"},
		Action: at + "/maintenance", Button: "Turn on maintenance mode", Keep: "Cancel", Back: at},
		"paas maintenance on -a "+string(a.Name)), nil
}

func beginMaintenance(ctx context.Context, v *visit) (string, error) {
	_, err := v.api.SetMaintenance(ctx, v.appInPath(), api.SetMaintenance{On: true, Page: v.request.PostFormValue("page")})
	return "/apps/" + string(v.appInPath()), err
}

func endMaintenance(ctx context.Context, v *visit) (string, error) {
	_, err := v.api.SetMaintenance(ctx, v.appInPath(), api.SetMaintenance{})
	return "/apps/" + string(v.appInPath()), err
}
