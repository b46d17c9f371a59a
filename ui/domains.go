package ui

import (
	"context"
	"fmt"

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
		&confirmation{Question: "Remove " + host + " from " + string(a.Name) + "?",
			Text: []string{"Requests to this domain will get an error page."}, Action: at + "/" + host + "/remove",
			Button: "Remove", Keep: "Cancel", Back: at, Risky: true},
		fmt.Sprintf("paas domains remove %s -a %s", host, a.Name)), nil
}

func removeDomain(ctx context.Context, v *visit) (string, error) {
	app := cluster.AppName(v.request.PathValue("app"))
	return fmt.Sprintf("/apps/%s/domains", app), v.api.RemoveDomain(ctx, app, cluster.Hostname(v.request.PathValue("host")))
}

func (v *visit) appInPath() cluster.AppName { return cluster.AppName(v.request.PathValue("app")) }

// settings returns the URL of the app's settings.
func (v *visit) settings() string { return fmt.Sprintf("/apps/%s/settings", v.appInPath()) }
