package apps

import (
	"context"
	"fmt"

	"paas/api"
	"paas/ui/advice"
	"paas/ui/humanize"
	"paas/ui/web"
)

// changeTraffic sets the access rules except the password, which has forms of its own.
func changeTraffic(ctx context.Context, v *web.Visit) (*web.View, error) {
	f := v.Form()
	change := api.ChangeTraffic{Allow: wholeList(f.List("allow")), Deny: wholeList(f.List("deny")), Rate: new(f.Text("rate")), Sticky: new(f.Text("sticky") != "")}
	if f.Has("deny-agent") { // a page that was loaded before an upgrade lacks these fields
		change.DenyAgents, change.DenyPaths = wholeList(f.Lines("deny-agent")), wholeList(f.List("deny-path"))
	}
	return saveTraffic(ctx, v, change, "Access rules saved")
}

// wholeList returns the field that replaces a list. It is never null in JSON, which would keep the list.
func wholeList(entries []string) *[]string { return new(append([]string{}, entries...)) }

// changeLimits sets the timeouts, limits and response headers.
func changeLimits(ctx context.Context, v *web.Visit) (*web.View, error) {
	change := api.ChangeTraffic{Headers: wholeList(v.Form().Lines("header"))}
	for name, field := range change.Limits() {
		*field = new(v.Form().Text(name))
	}
	return saveTraffic(ctx, v, change, "Limits and headers saved")
}

// changeSignIn turns sign-in off, or on with its exceptions.
func changeSignIn(ctx context.Context, v *web.Visit) (*web.View, error) {
	if v.Request.PostFormValue("off") != "" {
		return saveTraffic(ctx, v, api.ChangeTraffic{SignIn: new(false)}, "Sign-in is off")
	}
	return saveTraffic(ctx, v, api.ChangeTraffic{SignIn: new(true), Except: wholeList(v.Form().List("except"))}, "Sign-in is required")
}

// saveTraffic makes a change, and shows the server's warnings.
func saveTraffic(ctx context.Context, v *web.Visit, change api.ChangeTraffic, heading string) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	info, err := v.API.ChangeTraffic(ctx, a.Name, change)
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: heading, Line: "The change applies to new requests.", Back: settings(v), Notes: trafficNotes(info)}
	return web.OutcomeView(v.AppView(a, "settings", "Settings", "/settings"), o, "paas traffic -a "+string(a.Name)), nil
}

// trafficNotes returns the server's warnings as sentences.
func trafficNotes(info *api.TrafficInfo) (notes []string) {
	for _, note := range info.Notes {
		notes = append(notes, humanize.Capital(advice.Text(note, info.Fixes))+".")
	}
	return notes
}

// makePassword protects the app with a generated password, which the page shows once.
func makePassword(ctx context.Context, v *web.Visit) (*web.View, error) {
	user := v.Request.PostFormValue("user")
	info, err := v.API.ChangeTraffic(ctx, v.AppName(), api.ChangeTraffic{User: &user})
	if err != nil {
		return nil, err
	}
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: string(a.Name) + " now requires basic auth",
		Line: "The user name is " + info.User + ".", Back: settings(v),
		Values: []web.Value{{ID: "password", Title: "Password", Text: info.Password.Reveal(), Once: true}}}
	o.Notes = trafficNotes(info)
	return web.OutcomeView(v.AppView(a, "settings", "Settings", "/settings"), o,
		fmt.Sprintf("paas traffic set --basic-auth %s -a %s", info.User, a.Name)), nil
}

// endPassword removes the app's password.
func endPassword(ctx context.Context, v *web.Visit) (string, error) {
	_, err := v.API.ChangeTraffic(ctx, v.AppName(), api.ChangeTraffic{User: new(string)})
	return settings(v), err
}

func askMaintenance(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	at := "/apps/" + string(a.Name)
	return web.Confirm(v.AppView(a, "", "Maintenance", ""), &web.Confirmation{Question: "Turn on maintenance mode for " + string(a.Name) + "?",
		Text: []string{"Visitors see a maintenance page until you turn it off. Replicas keep running, and you can " +
			"still deploy."},
		Long:   &web.LongField{Name: "page", Label: "Custom HTML page (optional)", Placeholder: "<!doctype html>"},
		Action: at + "/maintenance", Button: "Turn on maintenance mode", Keep: "Cancel", Back: at},
		"paas maintenance on -a "+string(a.Name)), nil
}

func beginMaintenance(ctx context.Context, v *web.Visit) (string, error) {
	_, err := v.API.SetMaintenance(ctx, v.AppName(), api.SetMaintenance{On: true, Page: v.Request.PostFormValue("page")})
	return "/apps/" + string(v.AppName()), err
}

func endMaintenance(ctx context.Context, v *web.Visit) (string, error) {
	_, err := v.API.SetMaintenance(ctx, v.AppName(), api.SetMaintenance{})
	return "/apps/" + string(v.AppName()), err
}

func purgeCache(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	purged, err := v.API.PurgeCache(ctx, a.Name, api.PurgeCache{Paths: v.Form().List("paths")})
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: "Cache purged", Back: settings(v),
		Line: fmt.Sprintf("Removed %s from memory, and %d from disk.", humanize.Count(purged.Answers, "response", "responses"), purged.Copies)}
	for _, node := range purged.Silent {
		o.Notes = append(o.Notes, "The router on "+node+" did not respond, and may still serve old responses.")
	}
	return web.OutcomeView(v.AppView(a, "", "Cache purged", "/settings"), o, "paas cache purge -a "+string(a.Name)), nil
}
