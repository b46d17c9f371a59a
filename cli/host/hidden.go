//go:build linux

package host

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"os"
	"os/signal"

	"github.com/urfave/cli/v2"

	"paas/agent/carrier"
	"paas/builder/site"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/git/githost"
)

// InternalVerbs returns the hidden commands that paas runs on a node.
func InternalVerbs() []*command.Verb {
	return []*command.Verb{gitHookVerb(), serveStaticVerb(), finishStaticVerb(), telemetryStoresVerb(), carryLinksVerb(),
		watchdogVerb()}
}

// RunGitHook runs the hook that git calls by the name "pre-receive", and returns its exit code.
func RunGitHook(stdin io.Reader, stdout io.Writer) int {
	return githost.GitHook([]string{"pre-receive"}, stdin, stdout)
}

// gitHookVerb returns the command "paas git-hook".
func gitHookVerb() *command.Verb {
	return &command.Verb{Name: "git-hook", Hidden: true, Summary: "run a git hook in the server's repositories", Args: "NAME",
		Takes: command.OneOrMore,
		Run: func(_ context.Context, in *command.Invocation) error {
			if code := githost.GitHook(in.Args, in.Stdin, in.Out.Out); code != 0 {
				return display.ExitStatus(code)
			}
			return nil
		}}
}

// serveStaticVerb returns the command "paas serve-static".
func serveStaticVerb() *command.Verb {
	return &command.Verb{Name: "serve-static", Hidden: true, Summary: "serve a static site", Args: "[DIR]",
		Takes: command.UpToOne,
		Flags: []cli.Flag{&cli.StringFlag{Name: "listen",
			Usage: "`ADDRESS`: listen address; defaults to all interfaces on $PORT or 8080"}},
		Run: func(ctx context.Context, in *command.Invocation) error {
			dir := in.Arg(0)
			dir = cmp.Or(dir, ".")
			if info, err := os.Stat(dir); err != nil || !info.IsDir() {
				return cluster.Invalid("folder", "cannot serve %q: directory not found", format.OneLine(dir))
			}
			if at := in.String("listen"); at != "" {
				if _, err := cluster.ParseAddress("listen", withWildcardHost(at)); err != nil {
					return err
				}
			}
			return site.Serve(ctx, dir, in.String("listen"), slog.New(slog.NewTextHandler(in.Out.Err, nil)))
		}}
}

// finishStaticVerb returns the command "paas finish-static".
func finishStaticVerb() *command.Verb {
	return &command.Verb{Name: "finish-static", Hidden: true,
		Summary: "compress the static site in " + site.Folder + " during an image build",
		Run: func(_ context.Context, in *command.Invocation) error {
			if _, err := os.Stat(site.Folder); err != nil {
				return cluster.Invalid("folder", "cannot compress %s: directory not found", site.Folder)
			}
			return site.Finish(site.Folder, in.Out.Out)
		}}
}

// carrierCommand runs this very program, also when a newer one has replaced its file.
func carrierCommand() []string { return []string{"/proc/self/exe", "carry-links"} }

// carryLinksVerb returns the command "paas carry-links".
func carryLinksVerb() *command.Verb {
	return &command.Verb{Name: "carry-links", Hidden: true, OwnSignals: true,
		Summary: "forward link traffic; started by an agent",
		Run: func(_ context.Context, in *command.Invocation) error {
			agent, _ := in.Stdin.(*os.File)
			if info, err := agent.Stat(); err != nil || info.Mode()&os.ModeSocket == 0 {
				return cluster.Invalid("command", "cannot forward link traffic").Because("only an agent can start this command").
					WithHint("link two apps: paas links add APP OTHER")
			}
			signal.Reset() // SIGTERM ends it at once
			return carrier.Serve(agent)
		}}
}
