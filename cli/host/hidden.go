package host

import (
	"context"
	"log/slog"
	"os"
	"os/signal"

	"github.com/urfave/cli/v2"

	"paas/agent/carrier"
	"paas/api"
	"paas/builder/site"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/server/githost"
)

// GitHookVerb returns the command "paas git-hook".
func GitHookVerb() *command.Verb {
	return &command.Verb{Name: "git-hook", Hidden: true, Summary: "run a git hook in the server's repositories", Args: "NAME",
		Takes: command.OneOrMore,
		Run: func(_ context.Context, in *command.Invocation) error {
			if code := githost.GitHook(in.Args, in.Stdin, in.Out.Out); code != 0 {
				return display.ExitStatus(code)
			}
			return nil
		}}
}

// ServeStaticVerb returns the command "paas serve-static".
func ServeStaticVerb() *command.Verb {
	return &command.Verb{Name: "serve-static", Hidden: true, Summary: "serve a static site", Args: "[DIR]",
		Takes: command.UpToOne,
		Flags: []cli.Flag{&cli.StringFlag{Name: "listen",
			Usage: "`ADDRESS`: listen address; defaults to all interfaces on $PORT or 8080"}},
		Run: func(ctx context.Context, in *command.Invocation) error {
			dir := in.Arg(0)
			if dir == "" {
				dir = "."
			}
			if info, err := os.Stat(dir); err != nil || !info.IsDir() {
				return cluster.Invalid("folder", "cannot serve %q: directory not found", api.OneLine(dir))
			}
			if at := in.String("listen"); at != "" {
				if _, err := cluster.ParseAddress("listen", withWildcardHost(at)); err != nil {
					return err
				}
			}
			return site.Serve(ctx, dir, in.String("listen"), slog.New(slog.NewTextHandler(in.Out.Err, nil)))
		}}
}

// FinishStaticVerb returns the command "paas finish-static".
func FinishStaticVerb() *command.Verb {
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

// CarryLinksVerb returns the command "paas carry-links".
func CarryLinksVerb() *command.Verb {
	return &command.Verb{Name: "carry-links", Hidden: true, OwnSignals: true,
		Summary: "forward link traffic; started by an agent",
		Run: func(_ context.Context, in *command.Invocation) error {
			agent, _ := in.Stdin.(*os.File)
			if info, err := agent.Stat(); err != nil || info.Mode()&os.ModeSocket == 0 {
				return cluster.Invalid("command", "cannot forward link traffic").Because("only an agent can start this command").
					WithHint("link two apps: paas link APP OTHER")
			}
			signal.Reset() // SIGTERM ends it at once
			return carrier.Serve(agent)
		}}
}

// RoutesVerb returns the command "paas routes".
func RoutesVerb() *command.Verb {
	return &command.Verb{Name: "routes", Hidden: true,
		Summary: "list the API routes and their required permissions", Needs: command.NeedsServer,
		Run: func(ctx context.Context, in *command.Invocation) error {
			list, err := in.Client.Routes(ctx)
			if err != nil {
				return err
			}
			return in.Print(list, func(o *display.Output) {
				var rows [][]string
				for _, r := range list {
					rule := r.Scope.String()
					if r.Role > cluster.RoleNone { // servers before roles name none
						rule = r.Role.String()
					}
					switch {
					case r.Public:
						rule = "public: " + r.Reason
					case r.Once:
						rule = "one-time token"
					case r.App:
						rule += " on the app"
					case r.Filtered:
						rule += ", what it may see"
					}
					if r.Own {
						rule += ", or a person for their own"
					}
					rows = append(rows, []string{r.Method, r.Path, rule, r.Summary})
				}
				o.Table([]string{"METHOD", "PATH", "RULE", "SUMMARY"}, rows)
			})
		}}
}
