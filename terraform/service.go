package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"paas/api"
	"paas/cluster"
	"paas/services"
)

type serviceModel struct {
	Name       cluster.AppName `tfsdk:"name"`
	Kind       types.String    `tfsdk:"kind"`
	Version    types.String    `tfsdk:"version"`
	Plan       types.String    `tfsdk:"plan"`
	Standby    *string         `tfsdk:"standby"`
	Extensions []string        `tfsdk:"extensions"`
	ReuseData  *bool           `tfsdk:"reuse_data"`
}

func newService() resource.Resource {
	return &paasResource[serviceModel]{name: "paas_service", importID: []string{"name"},
		plan: planService, apply: applyService, read: readService,
		delete: func(ctx context.Context, s *session, m serviceModel) error { return s.destroy(ctx, m.Name) },
		schema: schema.Schema{Description: "A managed database. A destroy keeps its data.", Attributes: map[string]schema.Attribute{
			"name":       required("A new name renames the database."),
			"kind":       required("One of " + strings.Join(services.Kinds(), ", ") + ". It cannot be changed."),
			"version":    sticky(optional("The major version. Change it with paas databases upgrade.")),
			"plan":       sticky(optional("One of " + services.Plans() + ", or a size such as 768M. A change restarts the database.")),
			"standby":    optional("async or sync; by default there is none."),
			"extensions": schema.SetAttribute{Optional: true, ElementType: types.StringType, Description: "pgvector or postgis."},
			"reuse_data": schema.BoolAttribute{Optional: true, Description: "Start with the data of a destroyed database of this name."},
		}}}
}

func planService(c change[serviceModel]) error {
	m := c.config
	recipe, err := services.Find(m.Kind.ValueString())
	if err == nil {
		_, err = recipe.FindPlan(m.Plan.ValueString())
	}
	if err := cmp.Or(m.Name.Validate(), err); err != nil {
		return err
	}
	if m.Standby != nil && *m.Standby != api.StandbyAsync && *m.Standby != api.StandbySync {
		return invalid("standby must be async or sync").WithHint("for no standby, leave it out")
	}
	switch old := c.old; {
	case old == nil:
	case !m.Kind.Equal(old.Kind):
		return invalid("the kind of %s cannot be changed", old.Name).Because("it is %s", old.Kind).
			WithHint("add another paas_service, and move the data")
	case !c.planned.Version.Equal(old.Version):
		return invalid("the version of %s cannot be changed here", old.Name).Because("it is %s", old.Version).
			WithHint("upgrade it, then update the configuration: paas databases upgrade " + string(old.Name) + " --help")
	case slices.ContainsFunc(old.Extensions, func(name string) bool { return !slices.Contains(m.Extensions, name) }):
		return invalid("no extension of %s can be removed", old.Name).Because("its data may need %q", old.Extensions)
	}
	return nil
}

func applyService(ctx context.Context, s *session, c change[serviceModel]) (err error) {
	m := c.planned
	if c.old != nil {
		err = s.updateService(ctx, *c.old, *m)
	} else {
		_, err = s.CreateService(ctx, api.CreateService{Name: m.Name, Kind: m.Kind.ValueString(), Version: m.Version.ValueString(),
			Plan: m.Plan.ValueString(), Standby: m.Standby != nil, Sync: value(m.Standby) == api.StandbySync,
			Extensions: m.Extensions, Reuse: value(m.ReuseData)}, s.progress)
		defer func() {
			if err != nil {
				s.suggestImport(ctx, m.Name)
			}
		}()
	}
	if err != nil {
		return err
	}
	live := *m
	if err := readService(ctx, s, &live); err != nil {
		return err
	}
	m.Version, m.Plan = live.Version, live.Plan
	s.retain(m.Name)
	return nil
}

// suggestImport warns if a database exists although its creation has failed. It stays out of the state, because there it
// would be tainted, and the next apply would destroy it.
func (s *session) suggestImport(ctx context.Context, name cluster.AppName) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second) // also after an interrupt
	defer cancel()
	if app, err := s.App(ctx, name); err == nil && app.Service != nil {
		s.diags.AddWarning(fmt.Sprintf("database %s exists, but is not in the state", name),
			fmt.Sprintf("To manage it, import it with the NAME of this resource, and apply again: tofu import paas_service.NAME %s", name))
	}
}

func (s *session) updateService(ctx context.Context, old, m serviceModel) error {
	_, err := s.rename(ctx, old.Name, m.Name)
	if err == nil && len(m.Extensions) > len(old.Extensions) {
		_, err = s.UpgradeService(ctx, m.Name, api.UpgradeService{Action: api.UpgradeExtend, Extensions: m.Extensions}, s.progress)
	}
	if err == nil && !m.Plan.Equal(old.Plan) {
		err = s.await(ctx, func() (*api.DeployResult, error) {
			return s.ScaleService(ctx, m.Name, api.ScaleService{Plan: m.Plan.ValueString()})
		})
	}
	if err == nil && value(m.Standby) != value(old.Standby) {
		_, err = s.ChangeStandby(ctx, m.Name, api.ChangeStandby{Action: cmp.Or(value(m.Standby), api.StandbyOff)}, s.progress)
	}
	return err
}

func readService(ctx context.Context, s *session, m *serviceModel) error {
	app, err := s.findOwn(ctx, m.Name)
	if err != nil {
		return err
	}
	if app.Service == nil {
		return invalid("%s is not a database", app.Name).WithHint("use the resource paas_app")
	}
	m.Name, m.Kind, m.Version = app.Name, types.StringValue(app.Service.Kind), types.StringValue(app.Service.Version)
	plan := services.PlanOf(*app.Service, new(value(app.Release)))
	if named, _ := services.FindPlan(m.Plan.ValueString()); m.Plan.ValueString() == "" || named.Name != plan.Name { // 1024M is 1G
		m.Plan = types.StringValue(plan.Name)
	}
	if len(m.Extensions)+len(app.Service.Extensions) > 0 {
		m.Extensions = app.Service.Extensions
	}
	switch {
	case app.Pair == nil:
		m.Standby = nil
	case app.Pair.Sync:
		m.Standby = new(api.StandbySync)
	default:
		m.Standby = new(api.StandbyAsync)
	}
	return nil
}
