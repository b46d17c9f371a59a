package account

import (
	"context"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/web"
)

type tokenRow struct {
	cluster.Token
	Here bool // this browser holds it
}

// showTokens lists the user's own tokens, and for an owner those of all users.
func showTokens(ctx context.Context, v *web.Visit) (*web.View, error) {
	all, err := v.API.Tokens(ctx)
	if err != nil {
		return nil, err
	}
	var rows []*tokenRow
	for _, t := range all {
		if !t.Expired(v.Now) {
			rows = append(rows, &tokenRow{t, t.ID == v.Actor.Token})
		}
	}
	page := v.ClusterView("tokens", "Tokens", "/tokens").With("paas token list", rows)
	page.Request = "/v1/tokens"
	return page, nil
}

// newTokenPage has the form for an API token, an SSH key or a CI rule.
type newTokenPage struct {
	Kind string // "", "ssh" or "ci"
	// Scopes are those that the user can grant in at least one app.
	Scopes []string
	// Apps has "" first if the user has a role in the whole cluster.
	Apps []cluster.AppName
	// Password is set if the user has one. Without it, the result expires with the session.
	Password bool
	SSH      *api.SSHAccess
}

func showNewToken(ctx context.Context, v *web.Visit) (*web.View, error) {
	apps, err := v.AppSummaries(ctx, api.AppQuery{})
	if err != nil {
		return nil, err
	}
	rights, p := v.Actor.EffectiveRights(), &newTokenPage{Kind: v.Request.URL.Query().Get("kind")}
	for _, scope := range []cluster.Scope{cluster.ScopeRead, cluster.ScopeDeploy, cluster.ScopeAdmin} {
		if rights.Highest() >= scope.Role() {
			p.Scopes = append(p.Scopes, scope.String())
		}
	}
	if p.Kind == "" && rights.Highest() >= cluster.RoleDeveloper {
		p.Scopes = append(p.Scopes, string(cluster.RestrictionAgent), string(cluster.RestrictionAgentRead))
	}
	if rights.Role != cluster.RoleNone {
		p.Apps = append(p.Apps, "")
	}
	for i := range apps {
		p.Apps = append(p.Apps, apps[i].Name)
	}
	if v.Actor.Personal {
		factors, err := v.API.Factors(ctx)
		if err != nil {
			return nil, err
		}
		p.Password = factors.Password
	}
	if p.Kind == "ssh" {
		p.SSH, err = v.API.SSHAccess(ctx)
	}
	return v.ClusterView("token-new", "New token", "/tokens").With("paas token create NAME", p), err
}

// readToken reads the fields that all kinds of tokens have.
func readToken(f *web.Form) (api.CreateToken, error) {
	in := api.CreateToken{Name: f.Text("name"), TTL: time.Duration(min(f.Int("days", "Days"), 9999)) * 24 * time.Hour, Password: f.Password("password")}
	if app := f.Text("app"); app != "" {
		in.Apps = []cluster.AppName{cluster.AppName(app)}
	}
	var err error
	if in.Scope, in.Restriction, err = cluster.ParseTokenScope(f.Text("scope")); in.Restriction != "" && f.Text("kind") != "" {
		f.Reject("Permissions", "read, deploy or admin; the agent scopes are only for API tokens")
	}
	if err != nil {
		return in, err
	}
	return in, f.Err()
}

func createToken(ctx context.Context, v *web.Visit) (*web.View, error) {
	f := v.Form()
	in, err := readToken(f)
	if err != nil {
		return nil, err
	}
	var made *cluster.Token
	o := &web.Outcome{Back: "/tokens"}
	switch f.Text("kind") {
	case "ssh":
		made, err = v.API.AddSSHKey(ctx, api.AddSSHKey{PublicKey: f.Text("public-key"), Name: in.Name, ReadOnly: in.Scope == cluster.ScopeRead,
			Apps: in.Apps, TTL: in.TTL, Password: in.Password})
	case "ci":
		made, err = createRule(ctx, v, in, o)
	default:
		var t *api.NewToken
		if t, err = v.API.CreateToken(ctx, in); err == nil {
			made, o.Values = &t.Token, []web.Value{{ID: "token", Title: "Token, for PAAS_TOKEN", Text: t.Text, Once: true}}
		}
	}
	if err != nil {
		return nil, err
	}
	o.Heading, o.Line = "Created "+made.Name, "It expires on "+made.ExpiresAt.In(v.Zone()).Format("2 January 2006")+"."
	if made.ExpiresAt.Before(v.Now.Add(in.TTL - time.Hour)) {
		o.Notes = []string{"That is earlier than you asked for: without a password, it cannot outlive your session."}
	}
	return web.OutcomeView(v.ClusterView("", o.Heading, "/tokens"), o, "paas token list"), nil
}

// createRule creates a CI rule, and adds its audience to o.
func createRule(ctx context.Context, v *web.Visit, in api.CreateToken, o *web.Outcome) (*cluster.Token, error) {
	f := v.Form()
	rule := api.CreateCIRule{Name: in.Name, Scope: in.Scope, Apps: in.Apps, TTL: in.TTL, Password: in.Password, Issuer: f.Text("issuer"),
		Claims: map[string]string{}}
	for _, line := range f.Lines("claims") {
		name, value, ok := strings.Cut(line, "=")
		if name = strings.TrimSpace(name); !ok || rule.Claims[name] != "" {
			f.Reject("Required claims", "one NAME=VALUE per line, with each name once")
			return nil, f.Err()
		}
		rule.Claims[name] = strings.TrimSpace(value)
	}
	made, err := v.API.CreateCIRule(ctx, rule)
	if err != nil {
		return nil, err
	}
	o.Values = []web.Value{{ID: "audience", Title: "Audience of the job's ID token", Text: made.Audience}}
	return &made.Token, nil
}

func askRevokeToken(ctx context.Context, v *web.Visit) (*web.View, error) {
	all, err := v.API.Tokens(ctx)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(t cluster.Token) bool { return string(t.ID) == v.Request.PathValue("token") })
	if i < 0 {
		return nil, cluster.NotFound("token", "token not found").Because("it has expired or has been revoked")
	}
	t, effect := all[i], "Every CLI login and CI job that uses it stops working immediately."
	if t.Session {
		effect = "That browser is signed out."
	}
	return web.Confirm(v.ClusterView("", "Tokens", "/tokens"), &web.Confirmation{Question: "Revoke " + t.Name + "?",
		Text:   []string{effect, "It was created by " + t.CreatedBy + " on " + format.Zoned(t.CreatedAt.In(v.Zone())) + "."},
		Action: "/tokens/" + string(t.ID) + "/revoke", Button: "Revoke", Keep: "Cancel", Back: "/tokens", Risky: true},
		"paas token revoke "+string(t.ID)), nil
}

func revokeToken(ctx context.Context, v *web.Visit) (string, error) {
	return "/tokens", v.API.RevokeToken(ctx, cluster.TokenID(v.Request.PathValue("token")))
}
