package main

import (
	"cmp"
	"context"
	"errors"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"paas/api"
	"paas/cluster"
)

// trafficModel manages only the rules that it sets, so that it never removes a protection that someone else has added.
// Exceptions weaken sign-in, so they are managed along with it.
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
	DenyAgents     *[]string       `tfsdk:"deny_agents"`
	DenyPaths      *[]string       `tfsdk:"deny_paths"`
	LogAddress     *string         `tfsdk:"log_address"`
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
			"deny_agents":     list("Blocks user agents that contain one of these texts, ignoring case."),
			"deny_paths":      list("Blocked path prefixes."),
			"log_address":     optional("How much of a client's address is logged: full, short or none."),
			"except":          list("The paths that need no sign-in."),
			"sign_in":         schema.BoolAttribute{Optional: true, Description: "Admit only users who have a role in the app."},
			"sticky":          schema.BoolAttribute{Optional: true, Description: "Sticky sessions."},
		}}}
}

// since returns the request that sets the rules of m, and removes those that only old has.
func (m trafficModel) since(old trafficModel) api.ChangeTraffic {
	none := []string{}
	if value(m.SignIn) && m.Except == nil {
		m.Except = &none
	}
	return api.ChangeTraffic{
		Timeout: setOrRemove(old.Timeout, m.Timeout, ""), IdleTimeout: setOrRemove(old.IdleTimeout, m.IdleTimeout, ""),
		MaxBody: setOrRemove(old.MaxBody, m.MaxBody, ""), MaxConnections: setOrRemove(old.MaxConnections, m.MaxConnections, ""),
		Rate: setOrRemove(old.Rate, m.Rate, ""), Headers: setOrRemove(old.Headers, m.Headers, none),
		Allow: setOrRemove(old.Allow, m.Allow, none), Deny: setOrRemove(old.Deny, m.Deny, none),
		SignIn: setOrRemove(old.SignIn, m.SignIn, false), Except: setOrRemove(old.Except, m.Except, none),
		Sticky: setOrRemove(old.Sticky, m.Sticky, false), LogAddress: setOrRemove(old.LogAddress, m.LogAddress, ""),
		DenyAgents: setOrRemove(old.DenyAgents, m.DenyAgents, none), DenyPaths: setOrRemove(old.DenyPaths, m.DenyPaths, none),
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
		switch app, err := s.find(ctx, old.App); {
		case errors.Is(err, errGone), errors.Is(err, errNameTaken):
			old = trafficModel{} // the new app's other rules were never ours
		case err != nil:
			return err
		case app.Name != m.App: // otherwise it was renamed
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
	refreshManaged(m.Timeout, live.HTTPSetting("timeout"), live, api.ChangeTraffic{Timeout: m.Timeout})
	refreshManaged(m.IdleTimeout, live.HTTPSetting("idle-timeout"), live, api.ChangeTraffic{IdleTimeout: m.IdleTimeout})
	refreshManaged(m.MaxBody, live.HTTPSetting("max-body"), live, api.ChangeTraffic{MaxBody: m.MaxBody})
	refreshManaged(m.MaxConnections, live.HTTPSetting("max-connections"), live, api.ChangeTraffic{MaxConnections: m.MaxConnections})
	refreshManaged(m.Rate, live.Rate.String(), live, api.ChangeTraffic{Rate: m.Rate})
	refreshManaged(m.Headers, append([]string{}, live.Headers...), live, api.ChangeTraffic{Headers: m.Headers})
	refreshManaged(m.Allow, append([]string{}, live.Allow...), live, api.ChangeTraffic{Allow: m.Allow})
	refreshManaged(m.Deny, append([]string{}, live.Deny...), live, api.ChangeTraffic{Deny: m.Deny})
	refreshManaged(m.DenyAgents, append([]string{}, live.DenyAgents...), live, api.ChangeTraffic{DenyAgents: m.DenyAgents})
	refreshManaged(m.DenyPaths, append([]string{}, live.DenyPaths...), live, api.ChangeTraffic{DenyPaths: m.DenyPaths})
	refreshManaged(m.LogAddress, cmp.Or(string(live.LogAddress), "full"), live, api.ChangeTraffic{LogAddress: m.LogAddress})
	refreshManaged(m.Except, append([]string{}, live.Except...), live, api.ChangeTraffic{Except: m.Except})
	refreshManaged(m.SignIn, live.SignIn, live, api.ChangeTraffic{SignIn: m.SignIn})
	refreshManaged(m.Sticky, live.Sticky, live, api.ChangeTraffic{Sticky: m.Sticky})
	if value(m.SignIn) && m.Except == nil && len(live.Except) > 0 {
		m.Except = &live.Except
	}
	return nil
}

// refreshManaged sets a managed attribute to its live value if stated, the request for its state, would change the
// rules. Otherwise the state keeps its spelling, such as 300s for 5m.
func refreshManaged[T any](state *T, live T, rules cluster.TrafficRules, stated api.ChangeTraffic) {
	if wanted := rules; state != nil && (stated.ApplyTo(&wanted) != nil || !wanted.Equal(rules)) {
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
	if len(value(m.DenyAgents))+len(value(m.DenyPaths)) > 0 || cmp.Or(value(m.LogAddress), "full") != "full" {
		s.diags.AddWarning(string(m.App)+" keeps its rules about clients",
			"to remove them: paas traffic unset deny-agent deny-path log-address -a "+string(m.App))
	}
	m.DenyAgents, m.DenyPaths, m.LogAddress = nil, nil, nil
	m.SignIn, m.Except, m.Allow, m.Deny = nil, nil, nil, nil
	return s.changeTraffic(ctx, m.App, trafficModel{}.since(m))
}
