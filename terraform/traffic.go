package main

import (
	"cmp"
	"context"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"paas/api"
	"paas/cluster"
)

// trafficModel manages only the rules that it sets, so that it never removes a protection that someone else has added.
type trafficModel struct {
	App            cluster.AppName `tfsdk:"app"`
	Timeout        *string         `tfsdk:"timeout"`
	IdleTimeout    *string         `tfsdk:"idle_timeout"`
	MaxBody        *string         `tfsdk:"max_body"`
	MaxConnections *string         `tfsdk:"max_connections"`
	Rate           *string         `tfsdk:"rate"`
	Headers        *[]string       `tfsdk:"headers"`
	Allow          *[]string       `tfsdk:"allow"`
	Deny           *[]string       `tfsdk:"deny"`
	Except         *[]string       `tfsdk:"except"`
	SignIn         *bool           `tfsdk:"sign_in"`
	Sticky         *bool           `tfsdk:"sticky"`
}

func newTraffic() resource.Resource {
	list := func(description string) schema.Attribute {
		return schema.ListAttribute{Optional: true, ElementType: types.StringType, Description: description}
	}
	return &paasResource[trafficModel]{name: "paas_traffic", importID: []string{"app"},
		plan: func(c change[trafficModel]) error {
			return cmp.Or(c.config.App.Validate(), c.config.since(trafficModel{}).ApplyTo(&cluster.TrafficRules{}))
		},
		apply: applyTraffic, read: readTraffic, delete: deleteTraffic,
		schema: schema.Schema{Description: "Traffic rules of an app.", Attributes: map[string]schema.Attribute{
			"app":             required("The app."),
			"timeout":         optional("The time that a response may take to begin, from 1s to 1h."),
			"idle_timeout":    optional("The longest pause in an upload or a stream, from 1s to 1h."),
			"max_body":        optional("The size limit of a request body, such as 10M."),
			"max_connections": optional("The limit of WebSockets and event streams on each router."),
			"rate":            optional("The rate limit per IP address, such as 20/s."),
			"headers":         list("Response headers, each as Name: value."),
			"allow":           list("The only addresses and ranges that can reach the app."),
			"deny":            list("Blocked addresses and ranges."),
			"except":          list("The paths that need no sign-in."),
			"sign_in":         schema.BoolAttribute{Optional: true, Description: "Admit only users who have a role in the app."},
			"sticky":          schema.BoolAttribute{Optional: true, Description: "Sticky sessions."},
		}}}
}

// since returns the request that sets the rules of m, and removes those that only old has.
func (m trafficModel) since(old trafficModel) api.ChangeTraffic {
	none := []string{}
	return api.ChangeTraffic{
		Timeout: setOrRemove(old.Timeout, m.Timeout, ""), IdleTimeout: setOrRemove(old.IdleTimeout, m.IdleTimeout, ""),
		MaxBody: setOrRemove(old.MaxBody, m.MaxBody, ""), MaxConnections: setOrRemove(old.MaxConnections, m.MaxConnections, ""),
		Rate: setOrRemove(old.Rate, m.Rate, ""), Headers: setOrRemove(old.Headers, m.Headers, none),
		Allow: setOrRemove(old.Allow, m.Allow, none), Deny: setOrRemove(old.Deny, m.Deny, none),
		SignIn: setOrRemove(old.SignIn, m.SignIn, false), Except: setOrRemove(old.Except, m.Except, none),
		Sticky: setOrRemove(old.Sticky, m.Sticky, false),
	}
}

func setOrRemove[T any](old, now *T, none T) *T {
	if now == nil && old != nil {
		return &none
	}
	return now
}

func (s *session) changeTraffic(ctx context.Context, app cluster.AppName, in api.ChangeTraffic) error {
	if in == (api.ChangeTraffic{}) {
		return nil
	}
	info, err := s.ChangeTraffic(ctx, app, in)
	if err != nil {
		return err
	}
	for _, note := range info.Notes {
		s.diags.AddWarning("traffic rules of "+string(app), note)
	}
	return nil
}

func applyTraffic(ctx context.Context, s *session, c change[trafficModel]) error {
	m, old := *c.planned, value(c.old)
	if _, err := s.App(ctx, m.App); err != nil {
		return err
	}
	if c.old != nil && old.App != m.App {
		if app, err := s.find(ctx, old.App); err == nil && app.Name != m.App { // otherwise it was renamed or replaced
			return invalid("the rules cannot move from %s to %s", app.Name, m.App).WithHint("give each app its own paas_traffic")
		}
	}
	err := s.changeTraffic(ctx, m.App, m.since(old))
	if err == nil {
		s.retain(m.App)
	}
	return err
}

func readTraffic(ctx context.Context, s *session, m *trafficModel) error {
	app, err := s.find(ctx, m.App)
	if err != nil {
		return err
	}
	m.App = app.Name
	live := value(app.Traffic)
	if wanted := live; m.since(trafficModel{}).ApplyTo(&wanted) == nil && wanted.Equal(live) {
		return nil // the state keeps its spelling, such as 300s for 5m
	}
	refreshManaged(m.Timeout, live.HTTPSetting("timeout"))
	refreshManaged(m.IdleTimeout, live.HTTPSetting("idle-timeout"))
	refreshManaged(m.MaxBody, live.HTTPSetting("max-body"))
	refreshManaged(m.MaxConnections, live.HTTPSetting("max-connections"))
	refreshManaged(m.Rate, live.Rate.String())
	refreshManaged(m.Headers, append([]string{}, live.Headers...))
	refreshManaged(m.Allow, append([]string{}, live.Allow...))
	refreshManaged(m.Deny, append([]string{}, live.Deny...))
	refreshManaged(m.Except, append([]string{}, live.Except...))
	refreshManaged(m.SignIn, live.SignIn)
	refreshManaged(m.Sticky, live.Sticky)
	return nil
}

func refreshManaged[T any](state *T, live T) {
	if state != nil {
		*state = live
	}
}

// deleteTraffic keeps the access rules. Terraform deletes this resource before its app, which would be open meanwhile.
func deleteTraffic(ctx context.Context, s *session, m trafficModel) error {
	if err := readTraffic(ctx, s, &m); err != nil {
		return err
	}
	if value(m.SignIn) || len(value(m.Allow))+len(value(m.Deny)) > 0 {
		s.diags.AddWarning(string(m.App)+" keeps its access rules", "to remove them: paas traffic unset sign-in allow deny -a "+string(m.App))
	}
	m.SignIn, m.Except, m.Allow, m.Deny = nil, nil, nil, nil
	return s.changeTraffic(ctx, m.App, trafficModel{}.since(m))
}
