package main

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"paas/api"
	"paas/cluster"
)

type portModel struct {
	App      cluster.AppName `tfsdk:"app"`
	Port     string          `tfsdk:"port"`
	Protocol string          `tfsdk:"protocol"`
	Target   *int            `tfsdk:"target"`
	Allow    []string        `tfsdk:"allow"`
}

func newPort() resource.Resource {
	return &paasResource[portModel]{name: "paas_port", importID: []string{"app", "port", "protocol"},
		plan: planPort, apply: applyPort, read: readPort, delete: deletePort,
		schema: schema.Schema{Description: "A public TCP or UDP port.", Attributes: map[string]schema.Attribute{
			"app":      required("The app or database that gets the traffic."),
			"port":     replacing(required("The number of the public port.")),
			"protocol": replacing(required("tcp or udp.")),
			"target":   schema.Int64Attribute{Optional: true, Description: "The container's port; by default a database's own, or else the public one."},
			"allow":    schema.SetAttribute{Required: true, ElementType: types.StringType, Description: "The clients' addresses and CIDR ranges."},
		}}}
}

func (m portModel) parse() (cluster.PublicPort, error) {
	p, err := cluster.ParsePortMapping(m.Port + "/" + m.Protocol)
	if err != nil || p.Target != 0 {
		return p, invalid("port %q with protocol %q is not valid", m.Port, m.Protocol).
			Because("the port is a number from 1 to 65535, and the protocol is tcp or udp")
	}
	p.Target, p.Allow = value(m.Target), m.Allow
	return p, nil
}

func planPort(c change[portModel]) error {
	p, err := c.config.parse()
	if c.config.Target == nil {
		p.Target = p.Public
	}
	if err == nil {
		_, err = cluster.NormalizePorts([]cluster.PublicPort{p})
	}
	return cmp.Or(c.config.App.Validate(), err)
}

func applyPort(ctx context.Context, s *session, c change[portModel]) error {
	m, old, moves := *c.planned, value(c.old), false
	if _, err := s.App(ctx, m.App); err != nil {
		return err
	}
	if c.old != nil {
		err := readPort(ctx, s, &old)
		if moves = err == nil && old.App != m.App; moves { // to another app; a renamed one keeps its ports
			err = deletePort(ctx, s, old)
		}
		if err != nil && !errors.Is(err, errGone) {
			return err
		}
	}
	err := s.openPort(ctx, m)
	if err == nil {
		s.retain(m.App)
	} else if moves {
		report(s.diags, s.openPort(context.WithoutCancel(ctx), old))
	}
	return err
}

func (s *session) openPort(ctx context.Context, m portModel) error {
	p, err := m.parse()
	if err != nil {
		return err
	}
	info, err := api.OpenPublicPort(ctx, s.Client, m.App, p)
	for _, problem := range value(info).Problems {
		s.diags.AddWarning(p.Title()+" may not be reachable", problem)
	}
	return err
}

func readPort(ctx context.Context, s *session, m *portModel) error {
	p, err := m.parse()
	if err != nil {
		return err
	}
	app, err := s.find(ctx, m.App)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(app.Ports, p.SameName)
	if i < 0 {
		return errGone
	}
	live := app.Ports[i]
	m.App = app.Name
	if m.Target != nil || app.Service == nil && live.Target != live.Public {
		m.Target = &live.Target
	}
	if stated, _ := cluster.ParsePrefixes("allow", m.Allow); !slices.Equal(stated, live.Allow) { // an invalid list differs
		m.Allow = live.Allow
	}
	return nil
}

func deletePort(ctx context.Context, s *session, m portModel) error {
	p, err := m.parse()
	if err != nil {
		return err
	}
	if err := readPort(ctx, s, &m); err != nil {
		return err
	}
	return api.ClosePublicPort(ctx, s.Client, m.App, p)
}
