package ui

import (
	"context"
	"fmt"
	"strings"

	"paas/api"
	"paas/cluster"
)

type domainsPage struct {
	App     *api.AppInfo
	Domains []api.DomainInfo
	// Targets are the domains that another domain can redirect to.
	Targets []cluster.Hostname
}

func showDomains(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	all, err := v.api.Domains(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	p := &domainsPage{App: a, Domains: all}
	for _, d := range all {
		if d.Redirect == "" && !d.Host.Wildcard() {
			p.Targets = append(p.Targets, d.Host)
		}
	}
	page := v.appView(a, "domains", "Domains", "/domains")
	page.Command, page.Request, page.Body = "paas domains -a "+string(a.Name), "/v1/apps/"+string(a.Name)+"/domains", p
	return page, nil
}

func addDomain(ctx context.Context, v *visit) (string, error) {
	app := cluster.AppName(v.request.PathValue("app"))
	_, err := v.api.AddDomain(ctx, app,
		api.AddDomain{Host: cluster.Hostname(v.request.PostFormValue("host")),
			Redirect: cluster.Hostname(v.request.PostFormValue("redirect"))})
	return fmt.Sprintf("/apps/%s/domains", app), err
}

func askRemoveDomain(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	host, at := v.request.PathValue("host"), "/apps/"+string(a.Name)+"/domains"
	return confirm(v.appView(a, "", "Domains", "/domains"),
		&confirmation{Question: "Take " + host + " away from " + string(a.Name) + "?",
			Text: []string{"Requests for it get an error page from then on."}, Action: at + "/" + host + "/remove",
			Button: "Take it away", Keep: "Keep it", Back: at, Risky: true},
		fmt.Sprintf("paas domains remove %s -a %s", host, a.Name)), nil
}

func removeDomain(ctx context.Context, v *visit) (string, error) {
	app := cluster.AppName(v.request.PathValue("app"))
	return fmt.Sprintf("/apps/%s/domains", app), v.api.RemoveDomain(ctx, app, cluster.Hostname(v.request.PathValue("host")))
}

// changeTraffic sets all rules but the password, which has forms of its own.
func changeTraffic(ctx context.Context, v *visit) (string, error) {
	words := func(name string) *[]string {
		list := strings.FieldsFunc(v.request.PostFormValue(name), func(r rune) bool { return r == ',' || r == ' ' || r == '\n' || r == '\r' })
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
	o := &outcome{Heading: string(a.Name) + " asks for a password",
		Line: "The name that goes with it is " + info.User + ".", Password: info.Password.Reveal(), Back: v.settings()}
	return outcomeView(v.appView(a, "settings", "Settings", "/settings"), o,
		fmt.Sprintf("paas traffic set --basic-auth %s -a %s", info.User, a.Name)), nil
}

// endPassword removes the app's password.
func endPassword(ctx context.Context, v *visit) (string, error) {
	_, err := v.api.ChangeTraffic(ctx, v.appInPath(), api.ChangeTraffic{User: new(string)})
	return v.settings(), err
}

func (v *visit) appInPath() cluster.AppName { return cluster.AppName(v.request.PathValue("app")) }

// settings returns the URL of the app's settings.
func (v *visit) settings() string { return fmt.Sprintf("/apps/%s/settings", v.appInPath()) }

func askMaintenance(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	at := "/apps/" + string(a.Name)
	return confirm(v.appView(a, "", "Maintenance", ""), &confirmation{Question: "Begin maintenance of " + string(a.Name) + "?",
		Text:   []string{"Visitors get a page that says so until you let them in again. Replicas and deploys go on."},
		Long:   &longField{Name: "page", Label: "A page of your own in HTML, if you have one", Placeholder: "<!doctype html>"},
		Action: at + "/maintenance", Button: "Begin maintenance", Keep: "Leave it open", Back: at},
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
