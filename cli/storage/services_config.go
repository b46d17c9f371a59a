package storage

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/services"
)

func configVerb() *command.Verb {
	return &command.Verb{Name: "config", Summary: "show or change the settings of a database", Args: "NAME [KEY=VALUE]...",
		Takes: command.OneOrMore, Needs: command.NeedsServer, Run: onService(configureService),
		About: "KEY= restores the default. Most settings of Postgres and Valkey apply immediately. Others restart\n" +
			"the database, and are reverted if it does not start.",
		Flags: command.WaitFlags(&cli.BoolFlag{Name: "all", Usage: "list all settings with their valid values"},
			&cli.BoolFlag{Name: "dry-run", Usage: "only check the values, and show whether the database would restart"}),
		Examples: []string{"paas databases config db work_mem=16MB", "paas databases config db --all",
			"paas databases config cache maxmemory-policy=allkeys-lru"}}
}

func configureService(ctx context.Context, in *command.Invocation, s service) error {
	if len(in.Args) == 1 {
		return listSettings(ctx, in, s)
	}
	changes, err := services.ParseAssignments(s.Name, in.Args[1:])
	if err != nil {
		return err
	}
	preview, err := s.recipe.PreviewSettings(&s.App, s.Release, changes)
	if err != nil {
		return err
	}
	if in.Bool("dry-run") {
		return in.Print(preview, func(o *display.Output) { o.Printf("%s\n", strings.Join(append(preview.Changes, preview.Effect), "\n")) })
	}
	in.Header()
	in.Out.Notef("%s\n", strings.Join(append(preview.Changes, preview.Effect), "\n"))
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.ScaleService(ctx, s.Name, api.ScaleService{Settings: changes})
	})
	if err != nil {
		return err
	}
	if res.Deployment != "" || in.JSONStream() {
		return in.Finish(ctx, res)
	}
	return in.Print(res, func(o *display.Output) { o.Done("settings of %s saved", s.Name) })
}

func listSettings(ctx context.Context, in *command.Invocation, s service) error {
	all, err := in.Client.DatabaseSettings(ctx, s.Name)
	if err != nil {
		return err
	}
	if !in.Bool("all") {
		all.Settings = slices.DeleteFunc(all.Settings, func(x api.DatabaseSetting) bool { return x.Value == "" })
	}
	return in.Print(all, func(o *display.Output) {
		var rows [][]string
		for _, x := range all.Settings {
			restarts := map[bool]string{true: "yes", false: "no"}[x.Restarts]
			rows = append(rows, []string{x.Name, cmp.Or(x.Value, "default"), cmp.Or(format.OneLine(x.Current), "-"), restarts, x.Allowed})
		}
		if len(rows) > 0 {
			o.Table([]string{"SETTING", "VALUE", "CURRENT", "RESTARTS", "ALLOWED"}, rows)
		} else {
			o.Notef("No settings are stored for %s.\n", s.Name)
			o.Next("paas databases config " + string(s.Name) + " --all")
		}
		for _, text := range append(all.Warnings, all.Problem) {
			if text != "" {
				o.Warnf("%s", format.OneLine(text))
			}
		}
	})
}

var localChangeRE = cluster.Pattern(`(?i)\b(alter\s+system|config\s+set)\b`)

// warnOfLocalChanges reports the changes inside a database that have no effect or do not last.
func warnOfLocalChanges(ctx context.Context, in *command.Invocation, s service) {
	if all, err := in.Client.DatabaseSettings(ctx, s.Name); err == nil { // older servers lack the route
		for _, text := range all.Warnings {
			in.Out.Warnf("%s", format.OneLine(text))
		}
	}
}

// mayChangeSettings reports whether the arguments of a console change a setting, or leave the commands to its input.
// It spares the other single commands a request.
func (s service) mayChangeSettings(args []string) bool {
	hasCommand := len(args) > 0 && (s.Service.Kind != "postgres" || slices.ContainsFunc(args, psqlCommandRE().MatchString))
	return s.recipe.Has(services.ShowSettings) && (!hasCommand || localChangeRE().MatchString(strings.Join(args, " ")))
}

var psqlCommandRE = cluster.Pattern(`^(-[A-Za-z]*c$|--command)`)
