package mcp

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/BurntSushi/toml"
	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
	"paas/cluster/format"
)

func installVerb() *command.Verb {
	return &command.Verb{Name: "install", Summary: "create a token for a coding agent, and print its configuration",
		Args: "[NAME]", Takes: command.UpToOne, Needs: command.NeedsServer, Changes: true, Run: install,
		About: "Creates a token with the scope agent, and stores it as a context of its own, so the configuration has no\n" +
			"secret. NAME identifies the token in events, and defaults to mcp. Running the command again replaces\n" +
			"that token. Only the configuration is written to stdout.",
		Flags: append(command.AppFlags(), &cli.BoolFlag{Name: "all", Usage: "give access to all apps instead of one"},
			&cli.BoolFlag{Name: "read-only", Usage: "use the scope agent-read, which changes nothing"},
			&cli.StringFlag{Name: "client", Usage: "`NAME`: print the format of claude, cursor, vscode or codex", Value: "claude"},
			&cli.StringFlag{Name: "ttl", Usage: "`DURATION`: time until the token expires, at most 366d", Value: "90d"}),
		Examples: []string{"paas mcp install -a shop-staging > .mcp.json", "paas mcp install watcher -a shop --read-only"}}
}

// clientFiles has the configuration file of each value of --client.
var clientFiles = map[string]string{"claude": ".mcp.json", "cursor": ".cursor/mcp.json", "vscode": ".vscode/mcp.json",
	"codex": "~/.codex/config.toml"}

// clientEntry is a server in the configuration that most MCP clients read.
type clientEntry struct {
	Command string            `json:"command" toml:"command"`
	Args    []string          `json:"args" toml:"args"`
	Env     map[string]string `json:"env,omitempty" toml:"env,omitempty"`
}

func install(ctx context.Context, in *command.Invocation) error {
	file, known := clientFiles[in.String("client")]
	if !known {
		return cluster.Invalid("arguments", "unknown client %s", cluster.Quote(in.String("client"))).
			WithHint("use claude, cursor, vscode or codex")
	}
	request, err := tokenRequest(ctx, in)
	if err != nil {
		return err
	}
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	own := &command.Target{Server: in.Target.Server, Others: in.Target.Others, CA: in.Target.CA,
		Name: strings.Join([]string{cmp.Or(in.Target.Name, "paas"), request.Name, string(cmp.Or(in.App, "all"))}, ".")}
	if cmp.Or(command.ValidateContextName(request.Name), command.ValidateContextName(own.Name)) != nil {
		return cluster.Invalid("token_name", "nothing was installed").Because("%.80q cannot be the name of a context", own.Name).
			WithHint("use a short name of letters and digits: paas mcp install coder")
	}
	previous, err := replacedClient(ctx, in, files, own)
	if err != nil {
		return err
	}
	in.Header()
	made, err := in.Client.CreateToken(ctx, request)
	if err != nil {
		return err
	}
	own.Token = cluster.Redacted(made.Text)
	if err := files.Put(own, command.KeepCurrent); err != nil {
		if failed := in.Client.RevokeToken(ctx, made.ID); failed != nil {
			in.Out.Warnf("the unused token remains; revoke it: paas token revoke %s", made.ID)
		}
		return err
	}
	if previous != nil {
		if err := previous.Logout(ctx); err != nil {
			in.Out.Warnf("the previous token was not revoked: %v; find it with: paas token list", err)
		}
	}
	in.Out.Notef("Token %s (%s, %s) is valid until %s, and is stored as context %s.\n"+
		"Add this to the agent's MCP configuration, such as %s:\n",
		made.ID, made.Name, made.ScopeName(), format.LocalTime(made.ExpiresAt), own.Name, file)
	return printConfiguration(in, own.Name)
}

func tokenRequest(ctx context.Context, in *command.Invocation) (t api.CreateToken, err error) {
	t = api.CreateToken{Name: cmp.Or(in.Arg(0), "mcp"), Scope: cluster.ScopeDeploy, Restriction: cluster.RestrictionAgent}
	if in.Bool("read-only") {
		t.Restriction = cluster.RestrictionAgentRead
	}
	if t.TTL, err = command.ParseDays(in.String("ttl")); err != nil {
		return t, err
	}
	if !in.Bool("all") {
		err = in.FindApp(ctx)
		t.Apps = []cluster.AppName{in.App}
	} else if in.IsSet("app") || in.IsSet("remote") {
		err = cluster.Invalid("arguments", "--all cannot be combined with --app or --remote").WithHint("specify only one")
	}
	return t, err
}

// replacedClient returns a client with the valid agent token that the context own has now, or nil. It refuses to
// replace any other login.
func replacedClient(ctx context.Context, in *command.Invocation, files command.Settings, own *command.Target) (*api.Client, error) {
	all, err := files.Contexts()
	if _, exists := all.Context[own.Name]; err != nil || !exists {
		return nil, err
	}
	old, err := files.Lookup(own.Name)
	if err != nil {
		return nil, err
	}
	taken := cluster.Conflict("context", "nothing was installed").Because("context %s exists, and has another login", own.Name).
		WithHint("choose another name: paas mcp install coder")
	if old.Server != own.Server {
		return nil, taken
	}
	old.CA = own.CA // the cluster may have been reinstalled
	client, err := old.Client(in.Version)
	if err != nil {
		return nil, err
	}
	switch who, err := client.Whoami(ctx); {
	case cluster.KindOf(err) == cluster.KindUnauthenticated:
		return nil, nil
	case err != nil:
		return nil, err
	case who.Restriction == "":
		return nil, taken
	}
	return client, nil
}

func printConfiguration(in *command.Invocation, contextName string) error {
	name, entry := "paas", clientEntry{Command: "paas", Args: []string{"mcp", "--context", contextName}}
	if in.App != "" {
		name, entry.Args = "paas-"+string(in.App), append(entry.Args, "--app", string(in.App))
	}
	if in.Bool("read-only") {
		entry.Args = append(entry.Args, "--read-only")
	}
	if home := in.Env("PAAS_HOME"); home != "" { // clients pass on only a few variables
		entry.Env = map[string]string{"PAAS_HOME": home}
	}
	if in.Env("PAAS_TOKEN") != "" {
		in.Out.Warnf("PAAS_TOKEN overrides the token of that context, so unset it where the agent runs")
	}
	out := json.NewEncoder(in.Out.Out)
	out.SetIndent("", "  ")
	switch in.String("client") {
	case "vscode":
		return out.Encode(map[string]map[string]clientEntry{"servers": {name: entry}})
	case "codex":
		return toml.NewEncoder(in.Out.Out).Encode(map[string]map[string]clientEntry{"mcp_servers": {name: entry}})
	}
	return out.Encode(map[string]map[string]clientEntry{"mcpServers": {name: entry}})
}
