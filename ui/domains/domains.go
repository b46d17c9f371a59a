package domains

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

type domainsPage struct {
	App     *api.AppInfo
	Domains []api.DomainInfo
	// Targets are the domains that another domain can redirect to.
	Targets []cluster.Hostname
}

func showDomains(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	all, err := v.API.Domains(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	p := &domainsPage{App: a, Domains: all}
	for _, d := range all {
		if d.Redirect == "" && !d.Host.Wildcard() {
			p.Targets = append(p.Targets, d.Host)
		}
	}
	page := v.AppView(a, "domains", "Domains", "/domains")
	page.Command, page.Request, page.Body = "paas domains -a "+string(a.Name), "/v1/apps/"+string(a.Name)+"/domains", p
	return page, nil
}

func addDomain(ctx context.Context, v *web.Visit) (string, error) {
	app := cluster.AppName(v.Request.PathValue("app"))
	_, err := v.API.AddDomain(ctx, app,
		api.AddDomain{Host: cluster.Hostname(v.Request.PostFormValue("host")),
			Redirect: cluster.Hostname(v.Request.PostFormValue("redirect"))})
	return fmt.Sprintf("/apps/%s/domains", app), err
}

func askRemoveDomain(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	host, at := v.Request.PathValue("host"), "/apps/"+string(a.Name)+"/domains"
	return web.Confirm(v.AppView(a, "", "Domains", "/domains"),
		&web.Confirmation{Question: "Remove " + host + " from " + string(a.Name) + "?",
			Text: []string{"Requests to this domain will get an error page."}, Action: at + "/" + host + "/remove",
			Button: "Remove", Keep: "Cancel", Back: at, Risky: true},
		fmt.Sprintf("paas domains remove %s -a %s", host, a.Name)), nil
}

func removeDomain(ctx context.Context, v *web.Visit) (string, error) {
	app := cluster.AppName(v.Request.PathValue("app"))
	return fmt.Sprintf("/apps/%s/domains", app), v.API.RemoveDomain(ctx, app, cluster.Hostname(v.Request.PathValue("host")))
}
