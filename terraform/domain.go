package main

import (
	"cmp"
	"context"
	"errors"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"paas/api"
	"paas/cluster"
)

type domainModel struct {
	App         cluster.AppName   `tfsdk:"app"`
	Host        cluster.Hostname  `tfsdk:"host"`
	Redirect    *cluster.Hostname `tfsdk:"redirect"`
	Path        *string           `tfsdk:"path"`
	Strip       *bool             `tfsdk:"strip"`
	Port        *int              `tfsdk:"port"`
	RedirectURL *string           `tfsdk:"redirect_url"`
}

func (m domainModel) request() api.AddDomain {
	return api.AddDomain{Host: m.Host, Redirect: value(m.Redirect), Path: value(m.Path), Strip: value(m.Strip),
		Port: value(m.Port), RedirectURL: value(m.RedirectURL)}
}

func newDomain() resource.Resource {
	return &paasResource[domainModel]{name: "paas_domain", importID: []string{"app", "host"}, importRest: "path",
		plan: func(c change[domainModel]) error {
			return cmp.Or(c.config.App.Validate(), c.config.Host.ValidateRoute(), c.config.request().Domain().ValidatePath())
		},
		apply: applyDomain, read: readDomain, delete: deleteDomain,
		schema: schema.Schema{Description: "A custom domain of an app.", Attributes: map[string]schema.Attribute{
			"app":          required("The app that gets the requests."),
			"host":         replacing(required("The domain, in lower case.")),
			"redirect":     optional("Another domain of the app to redirect to."),
			"path":         replacing(optional("Route only this path and those below it, such as /api.")),
			"redirect_url": optional("A URL to redirect the path to."),
			"strip":        schema.BoolAttribute{Optional: true, Description: "Remove the path from requests."},
			"port":         schema.Int64Attribute{Optional: true, Description: "The port of the web process that gets the requests."},
		}}}
}

func applyDomain(ctx context.Context, s *session, c change[domainModel]) error {
	_, err := s.App(ctx, c.planned.App)
	if err == nil {
		err = setDomain(ctx, s, c)
	}
	if err == nil {
		s.retain(c.planned.App)
	}
	return err
}

func setDomain(ctx context.Context, s *session, c change[domainModel]) error {
	m, old := *c.planned, value(c.old)
	if c.old == nil {
		return s.addDomain(ctx, m)
	}
	if err := readDomain(ctx, s, &old); errors.Is(err, errGone) {
		return s.addDomain(ctx, m)
	} else if err != nil || old.App == m.App && old.request() == m.request() { // the app was renamed
		return err
	}
	if old.App == m.App && (value(m.Path) != "" || value(old.Redirect) == value(m.Redirect)) { // it changes in place
		return s.addDomain(ctx, m)
	}
	if err := api.RemoveDomainOrPath(ctx, s, old.App, old.Host, value(old.Path)); err != nil {
		return err
	}
	err := s.addDomain(ctx, m)
	if err != nil {
		report(s.diags, s.addDomain(context.WithoutCancel(ctx), old))
	}
	return err
}

func (s *session) addDomain(ctx context.Context, m domainModel) error {
	_, err := s.AddDomain(ctx, m.App, m.request())
	return err
}

func readDomain(ctx context.Context, s *session, m *domainModel) error {
	app, err := s.find(ctx, m.App)
	if err != nil {
		return err
	}
	domains, err := s.Domains(ctx, app.Name)
	if err != nil {
		return err
	}
	for _, d := range domains {
		if d.Host == m.Host && d.Path == value(m.Path) && !d.Default {
			m.App, m.Redirect = app.Name, refreshed(m.Redirect, d.Redirect)
			m.Strip, m.RedirectURL = refreshed(m.Strip, d.Strip), refreshed(m.RedirectURL, d.RedirectURL)
			if m.Port != nil || d.Path != "" { // earlier providers had no port, and left one alone that the CLI had set
				m.Port = refreshed(m.Port, d.Port)
			}
			return nil
		}
	}
	return errGone
}

func deleteDomain(ctx context.Context, s *session, m domainModel) error {
	if err := readDomain(ctx, s, &m); err != nil {
		return err
	}
	return api.RemoveDomainOrPath(ctx, s, m.App, m.Host, value(m.Path))
}
