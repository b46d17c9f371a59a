package mcp

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cluster"
)

// Verb returns the command "paas mcp".
func Verb() *command.Verb {
	return &command.Verb{Name: "mcp", Group: command.GroupSelf, Summary: "serve the Model Context Protocol to a coding agent",
		Needs: command.NeedsServer, Changes: true, Run: serve,
		About: "A coding agent starts this command, and talks to it on stdin and stdout. It opens no port, and deploys\n" +
			"only the current directory and those below it. The app is the default for all tools; only the token\n" +
			"limits what an agent can do. To create one and print the agent's configuration, run: paas mcp install",
		Flags:    append(command.AppFlags(), &cli.BoolFlag{Name: "read-only", Usage: "offer only the tools that change nothing"}),
		Examples: []string{"paas mcp install -a shop-staging", "paas mcp --app shop --read-only"},
		Verbs:    []*command.Verb{installVerb()}}
}

func serve(ctx context.Context, in *command.Invocation) error {
	found, err := in.InferApp(ctx)
	if err == nil && found.App != "" {
		err = found.App.Validate()
	}
	if err != nil {
		return err
	}
	dir, err := os.Getwd()
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return fmt.Errorf("get the current directory: %w", err)
	}
	home, _ := os.UserHomeDir() // "" if there is none
	s := newServer(config{client: in.Client, program: in.Program, app: found.App, dir: dir, home: home, readOnly: in.Bool("read-only"),
		explain: func(err error) error { return in.Explain(in.Target, err) }})
	if in.Out.OutTTY {
		in.Out.Notef("Waiting for an MCP client on stdin. To set one up, run: paas mcp install\n")
	}
	conn := newStdio(in.Stdin, in.Out.Out)
	err = s.run(ctx, &sdk.IOTransport{Reader: conn, Writer: conn})
	if err != nil && ctx.Err() == nil {
		return cluster.Invalid("arguments", "the MCP session ended").Because("%.200s", err).
			WithHint("let a coding agent start this command; for its configuration, run: paas mcp install")
	}
	return nil
}
