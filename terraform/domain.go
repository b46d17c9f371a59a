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
	App      cluster.AppName   `tfsdk:"app"`
	Host     cluster.Hostname  `tfsdk:"host"`
	Redirect *cluster.Hostname `tfsdk:"redirect"`
}

func newDomain() resource.Resource {
	return &paasResource[domainModel]{name: "paas_domain", importID: []string{"app", "host"},
		plan: func(c change[domainModel]) error {
			return cmp.Or(c.config.App.Validate(), c.config.Host.ValidateRoute())
		},
		apply: applyDomain, read: readDomain, delete: deleteDomain,
		schema: schema.Schema{Description: "A custom domain of an app.", Attributes: map[string]schema.Attribute{
			"app":      required("The app that gets the requests."),
			"host":     replacing(required("The domain, in lower case.")),
			"redirect": optional("Another domain of the app to redirect to."),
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
	} else if err != nil || old.App == m.App && value(old.Redirect) == value(m.Redirect) { // the app was renamed
		return err
	}
	if err := s.RemoveDomain(ctx, old.App, old.Host); err != nil {
		return err
	}
	err := s.addDomain(ctx, m)
	if err != nil {
		report(s.diags, s.addDomain(context.WithoutCancel(ctx), old))
	}
	return err
}

func (s *session) addDomain(ctx context.Context, m domainModel) error {
	_, err := s.AddDomain(ctx, m.App, api.AddDomain{Host: m.Host, Redirect: value(m.Redirect)})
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
		if d.Host == m.Host && !d.Default {
			m.App, m.Redirect = app.Name, refreshed(m.Redirect, d.Redirect)
			return nil
		}
	}
	return errGone
}

func deleteDomain(ctx context.Context, s *session, m domainModel) error {
	if err := readDomain(ctx, s, &m); err != nil {
		return err
	}
	return s.RemoveDomain(ctx, m.App, m.Host)
}
