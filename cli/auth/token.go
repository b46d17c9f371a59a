package auth

import (
	"cmp"
	"context"
	"io"
	"os"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// TokenVerb returns the command "paas token".
func TokenVerb() *command.Verb {
	return &command.Verb{Name: "token", Aliases: []string{"tokens"}, Group: command.GroupOperate,
		Summary:  "manage API tokens",
		Examples: []string{"paas token create --name ci --scope deploy --app blog", "paas token revoke 0123456789ab"},
		Verbs: []*command.Verb{
			{Name: "create", Summary: "create an API token and print it once", Args: "[NAME]", Takes: command.UpToOne,
				Needs: command.NeedsServer, Run: createToken,
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "name", Usage: "`NAME`: token name shown in events, as an alternative to the argument"},
					&cli.StringFlag{Name: "scope", Usage: "`SCOPE`: permissions of the token: read, deploy or admin", Value: "deploy"},
					&cli.StringSliceFlag{Name: "app", Aliases: []string{"a"}, Usage: "`APP`: restrict the token to this app; repeatable"},
					&cli.StringFlag{Name: "ttl", Usage: "`DURATION`: time until the token expires, at most 366d", Value: "90d"},
				},
				About:    "NAME identifies the token in events. Only the token is written to stdout, so you can pipe it.",
				Examples: []string{"paas token create ci --app blog", "paas token create --name pager --scope read --ttl 30d"}},
			{Name: "list", Aliases: []string{"ls"}, Summary: "list API tokens without their secrets",
				Needs: command.NeedsServer, Examples: []string{"paas token list"}, Run: listTokens},
			{Name: "revoke", Aliases: []string{"rm"}, Summary: "revoke an API token immediately", Args: "ID", Takes: command.One,
				Needs:    command.NeedsServer,
				Examples: []string{"paas token revoke 0123456789ab"}, Run: revokeToken},
		}}
}

func createToken(ctx context.Context, in *command.Invocation) error {
	ttl, err := command.ParseDays(in.String("ttl"))
	if err != nil {
		return err
	}
	t := api.CreateToken{Name: cmp.Or(in.Arg(0), in.String("name")), TTL: ttl}
	if flag := in.String("name"); flag != "" && flag != t.Name {
		return cluster.Invalid("token_name", "cannot create the token").
			Because("two names given: %s and %s", api.OneLine(t.Name), api.OneLine(flag)).
			WithHint("specify only one: paas token create NAME")
	}
	if err := t.Scope.UnmarshalText([]byte(in.String("scope"))); err != nil || t.Scope == cluster.ScopeNone {
		return cluster.Invalid("scope", "unknown scope %q", in.String("scope")).WithHint("use: read, deploy or admin")
	}
	if t.Name == "" && !in.IsSet("scope") {
		return cluster.Invalid("token_name", "cannot create the token").
			Because("a name or a scope is required; the defaults would allow deploying every app for 90 days").
			WithHint("name the token: paas token create ci --app APP")
	}
	if t.Name == "" {
		t.Name = TokenName(in.Env)
	}
	for _, a := range in.StringSlice("app") {
		t.Apps = append(t.Apps, cluster.AppName(a))
	}
	in.Header()
	made, err := in.Client.CreateToken(ctx, t)
	if err != nil {
		return err
	}
	if in.Out.JSON {
		return in.Out.Object(made)
	}
	in.Out.Notef("Token %s (%s, %s) is valid until %s. It will not be shown again:\n", made.ID, made.Name, made.Scope,
		made.ExpiresAt.Local().Format(time.DateTime))
	_, err = io.WriteString(in.Out.Out, made.Text+"\n")
	return err
}

// TokenName returns a token name made of the user and the host, for the audit events.
func TokenName(env func(string) string) string {
	host, err := os.Hostname()
	if err != nil || host == "" {
		host = "somewhere"
	}
	if user := cmp.Or(env("USER"), env("USERNAME")); user != "" {
		return user + "@" + host
	}
	return host
}

func listTokens(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Tokens(ctx)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		var rows [][]string
		for _, t := range list {
			apps, until := "all", o.Terms("never ends")
			if len(t.Apps) > 0 {
				apps = display.Join(t.Apps)
			}
			if !t.ExpiresAt.IsZero() {
				until = t.ExpiresAt.Local().Format(time.DateOnly)
			}
			scope := t.Scope.String()
			if t.Once {
				scope += " (one login)"
			}
			rows = append(rows, []string{string(t.ID), t.Name, scope, apps, until, t.CreatedBy})
		}
		o.Table([]string{"ID", "NAME", "SCOPE", "APPS", "EXPIRES", "BY"}, rows)
	})
}

func revokeToken(ctx context.Context, in *command.Invocation) error {
	id := cluster.TokenID(in.Arg(0))
	in.Header()
	if err := in.Client.RevokeToken(ctx, id); err != nil {
		return err
	}
	return in.Print(struct {
		ID cluster.TokenID `json:"id"`
	}{id}, func(o *display.Output) { o.Done("token %s revoked", id) })
}
