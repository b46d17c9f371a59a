package cli

import (
	"context"
	"log/slog"
	"os"
	"os/signal"

	"github.com/urfave/cli/v2"

	"paas/agent/carrier"
	"paas/builder/site"
	"paas/cli/display"
	"paas/cluster"
	"paas/server"
)

func gitHookVerb() *verb {
	return &verb{name: "git-hook", hidden: true, summary: "hook of the server's repositories", args: "NAME", takes: oneOrMore,
		run: func(_ context.Context, in *invocation) error {
			if code := server.GitHook(in.args, in.stdin, in.out.Out); code != 0 {
				return display.ExitStatus(code)
			}
			return nil
		}}
}

func serveStaticVerb() *verb {
	return &verb{name: "serve-static", hidden: true, summary: "file server of static sites", args: "[DIR]", takes: upToOne,
		flags: []cli.Flag{&cli.StringFlag{Name: "listen", Usage: "`ADDRESS`; else every address, on $PORT or 8080"}},
		run: func(ctx context.Context, in *invocation) error {
			dir := in.arg(0)
			if dir == "" {
				dir = "."
			}
			if info, err := os.Stat(dir); err != nil || !info.IsDir() {
				return cluster.Invalid("folder", "there is no folder %q to serve", display.OneLine(dir))
			}
			if at := in.String("listen"); at != "" {
				if _, err := cluster.ParseAddress("listen", everywhere(at)); err != nil {
					return err
				}
			}
			return site.Serve(ctx, dir, in.String("listen"), slog.New(slog.NewTextHandler(in.out.Err, nil)))
		}}
}

func finishStaticVerb() *verb {
	return &verb{name: "finish-static", hidden: true, summary: "compress the static site in " + site.Folder + ", while its image is built",
		run: func(_ context.Context, in *invocation) error {
			if _, err := os.Stat(site.Folder); err != nil {
				return cluster.Invalid("folder", "there is no folder %s to compress", site.Folder)
			}
			return site.Finish(site.Folder, in.out.Out)
		}}
}

// carrierCommand runs this very program, also when a newer one has replaced its file.
func carrierCommand() []string { return []string{"/proc/self/exe", "carry-links"} }

func carryLinksVerb() *verb {
	return &verb{name: "carry-links", hidden: true, ownSignals: true, summary: "copy the bytes of links; an agent starts it",
		run: func(_ context.Context, in *invocation) error {
			agent, _ := in.stdin.(*os.File)
			if info, err := agent.Stat(); err != nil || info.Mode()&os.ModeSocket == 0 {
				return cluster.Invalid("command", "nothing is carried").Because("only an agent can start this command").WithHint("link two apps: paas link APP OTHER")
			}
			signal.Reset() // SIGTERM ends it at once
			return carrier.Serve(agent)
		}}
}

func routesVerb() *verb {
	return &verb{name: "routes", hidden: true, summary: "the server's live route table, with the right that each route demands", needs: needsServer,
		run: func(ctx context.Context, in *invocation) error {
			list, err := in.client.Routes(ctx)
			if err != nil {
				return err
			}
			return in.print(list, func(o *display.Output) {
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
				o.Table([]string{"METHOD", "PATH", "RULE", "WHAT"}, rows)
			})
		}}
}
