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
	"paas/services"
)

// linkModel is updated in place. A replacement would take the variable away from an app that was merely renamed.
type linkModel struct {
	App      cluster.AppName `tfsdk:"app"`
	To       cluster.AppName `tfsdk:"to"`
	Variable types.String    `tfsdk:"variable"`
}

func newLink() resource.Resource {
	return &paasResource[linkModel]{name: "paas_link", importID: []string{"app", "to"},
		plan: planLink, apply: applyLink, read: readLink, delete: deleteLink,
		schema: schema.Schema{Description: "Lets an app connect to a database or another app.", Attributes: map[string]schema.Attribute{
			"app":      required("The app that connects."),
			"to":       required("The database or app that it connects to."),
			"variable": schema.StringAttribute{Optional: true, Computed: true, Description: "The variable that gets the URL."},
		}}}
}

func planLink(c change[linkModel]) error {
	m := c.config
	if !m.Variable.IsNull() {
		if err := cluster.ValidateConfigKey(m.Variable.ValueString()); err != nil {
			return err
		}
	}
	return cmp.Or(m.App.Validate(), m.To.Validate())
}

func applyLink(ctx context.Context, s *session, c change[linkModel]) error {
	m, old := c.planned, value(c.old)
	if c.old != nil {
		if err := readLink(ctx, s, &old); errors.Is(err, errGone) {
			old = linkModel{}
		} else if err != nil {
			return err
		}
	}
	app, err := s.App(ctx, m.App)
	if err != nil {
		return err
	}
	moved := old.App != "" && (old.App != m.App || old.To != m.To)
	var obsolete []cluster.AppName
	if moved && old.App == m.App {
		obsolete = append(obsolete, old.To)
	}
	if err := s.link(ctx, app, api.CreateLink{To: m.To, Variable: m.Variable.ValueString()}, obsolete...); err != nil {
		return err
	}
	if moved {
		if err := s.unlink(ctx, old.App, old.To); err != nil {
			return err
		}
	}
	s.retain(m.App, m.To)
	return readLink(ctx, s, m)
}

func readLink(ctx context.Context, s *session, m *linkModel) error {
	app, err := s.find(ctx, m.App)
	if err != nil {
		return err
	}
	to, err := s.find(ctx, m.To)
	if err != nil {
		return err
	}
	link, ok := app.LinkTo(to.Name)
	if !ok {
		return errGone
	}
	*m = linkModel{App: app.Name, To: to.Name, Variable: types.StringValue(link.Variable)}
	return nil
}

func deleteLink(ctx context.Context, s *session, m linkModel) error {
	if err := readLink(ctx, s, &m); err != nil {
		return err
	}
	return s.unlink(ctx, m.App, m.To)
}

func linked(app *api.AppInfo, to cluster.AppName) bool {
	_, ok := app.LinkTo(to)
	return ok
}

// link creates a link. It may take over the variable of a link to an obsolete app, but no other variable.
func (s *session) link(ctx context.Context, app *api.AppInfo, in api.CreateLink, obsolete ...cluster.AppName) error {
	to, err := s.App(ctx, in.To)
	if err != nil {
		return err
	}
	variable := in.Variable
	if variable == "" && obsolete != nil {
		if recipe, err := services.Find(value(to.Service).Kind); err == nil { // an app's variable has the app's name
			variable = recipe.Variable
		}
	}
	in.Replace = variable != "" && slices.ContainsFunc(app.Links, func(l cluster.Link) bool {
		return l.Variable == variable && slices.Contains(obsolete, l.To)
	})
	return s.await(ctx, func() (*api.DeployResult, error) { return s.Link(ctx, app.Name, in) })
}

func (s *session) unlink(ctx context.Context, app, to cluster.AppName) error {
	return s.await(ctx, func() (*api.DeployResult, error) { return s.Unlink(ctx, app, to) })
}
