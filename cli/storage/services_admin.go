package storage

import (
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/services"
)

func planFlag() cli.Flag {
	return &cli.StringFlag{Name: "plan", Usage: "`PLAN`: memory size such as 768M, or " + services.Plans()}
}

func syncFlag() cli.Flag {
	return &cli.BoolFlag{Name: "sync", Usage: "make each commit wait for the standby (Postgres)"}
}

// serviceAdminVerbs returns the commands that protect and maintain a service's data.
func serviceAdminVerbs() []*command.Verb {
	return []*command.Verb{
		{Name: "backup", Summary: "create a full backup now", Args: "NAME", Takes: command.One, Needs: command.NeedsServer,
			Changes: true, Flags: backUpFlags(),
			Run: onService(func(ctx context.Context, in *command.Invocation, s service) error {
				return backUp(ctx, in, s.Service.Volume())
			}),
			About:    "To list the backups, including automatic ones, run paas databases backups.",
			Examples: []string{"paas databases backup db", "paas databases backup db --verify"}},
		{Name: "backups", Summary: "list backups, even of a destroyed database", Args: "NAME",
			Takes: command.One, Needs: command.NeedsServer, Run: listServiceBackups,
			Examples: []string{"paas databases backups db"}},
		{Name: "restore", Aliases: []string{"clone"},
			Summary: "restore to a point in time, in place or to a new database", Args: "NAME [NEW]",
			Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsServer, Projects: true, Changes: true,
			Run: restoreWith(restoreService, onService(restoreServiceInPlace)), Flags: restoreFlags(planFlag()),
			About: "A restore to NEW does not modify NAME, and works even if NAME is down or destroyed.\n" +
				"With --project, NEW is created in that project.\n\n" + inPlaceAbout,
			Examples: []string{"paas databases restore db --in-place --to 2h", "paas databases restore db db2 --to '2026-12-01 14:30'",
				"paas databases clone db staging-db"}},
		{Name: "standby", Summary: "add or remove a standby for high availability", Args: "NAME on|off",
			Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsServer, Changes: true,
			Run: onService(changeStandby),
			Flags: command.TaskFlags(syncFlag(), dataNodeFlag(),
				&cli.BoolFlag{Name: "accept-loss", Usage: "remove the standby even if it may have the latest data"}),
			About:    "A synchronous standby remains synchronous until you pass --sync=false.",
			Examples: []string{"paas databases standby db on --sync"}},
		{Name: "fail-over", Aliases: []string{"failover"}, Summary: "promote the standby to primary", Args: "NAME",
			Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: onService(changeStandby),
			Flags: command.TaskFlags(&cli.BoolFlag{Name: "accept-loss", Usage: "fail over even if the standby is not in sync"},
				&cli.BoolFlag{Name: api.StandbyPause, Usage: "pause automatic failover instead, for maintenance"},
				&cli.BoolFlag{Name: api.StandbyResume, Usage: "resume automatic failover"}),
			Examples: []string{"paas databases fail-over db", "paas databases fail-over db --pause"}},
		upgradeVerb(),
		{Name: "rotate", Summary: "rotate the password and update linked apps", Args: "NAME", Takes: command.One,
			Needs: command.NeedsServer, Changes: true, Run: onService(rotatePassword),
			About: "Linked apps are released with the new login in their variables, and then the old one is revoked. If a\n" +
				"Compose service has the password in a file, the command stops while both are valid.\n" +
				"Run paas apply, and rotate again. The files of earlier releases keep the old password.",
			Flags: command.TaskFlags(), Examples: []string{"paas databases rotate db"}},
		{Name: "queries", Summary: "show the slowest queries", Args: "NAME", Takes: command.One,
			Needs: command.NeedsServer, Run: onService(showQueries), Examples: []string{"paas databases queries db"}},
	}
}

func listServiceBackups(ctx context.Context, in *command.Invocation) error {
	in.App = cluster.AppName(in.Arg(0))
	if err := in.App.Validate(); err != nil {
		return err
	}
	return listBackups(ctx, in)
}

func restoreService(ctx context.Context, in *command.Invocation) (err error) {
	wish := api.CreateService{From: cluster.AppName(in.Arg(0)), InProject: in.Project}
	wish.To, err = restoreMoment(in)
	if err != nil {
		return err
	}
	if err := wish.From.Validate(); err != nil {
		return err
	}
	return makeService(ctx, in, wish)
}

func changeStandby(ctx context.Context, in *command.Invocation, s service) error {
	wish := api.ChangeStandby{Node: in.String("node"), AcceptLoss: in.Bool("accept-loss")}
	switch {
	case in.Bool(api.StandbyPause) && in.Bool(api.StandbyResume), wish.AcceptLoss &&
		(in.Bool(api.StandbyPause) || in.Bool(api.StandbyResume)):
		return cluster.Invalid("standby", "the standby was not changed").
			WithHint("specify only one of --pause, --resume and --accept-loss")
	case in.Bool(api.StandbyPause):
		wish.Action = api.StandbyPause
	case in.Bool(api.StandbyResume):
		wish.Action = api.StandbyResume
	case len(in.Args) == 1:
		wish.Action = api.StandbyFailOver
	case in.Arg(1) == "off":
		wish.Action = api.StandbyOff
	case in.Arg(1) != "on":
		return cluster.Invalid("standby", "the standby was not changed").
			WithHint(fmt.Sprintf("specify on or off: paas databases standby %s on", s.Name))
	case in.Bool("sync"), !in.IsSet("sync") && s.Pair != nil && s.Pair.Sync:
		wish.Action = api.StandbySync
	default:
		wish.Action = api.StandbyAsync
	}
	return in.Task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.ChangeStandby(ctx, s.Name, wish, report)
	})
}

func rotatePassword(ctx context.Context, in *command.Invocation, s service) error {
	return in.Task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.RotatePassword(ctx, s.Name, report)
	})
}

func showQueries(ctx context.Context, in *command.Invocation, s service) error {
	var text strings.Builder
	if err := transferData(ctx, in, s.exec(services.Queries), strings.NewReader(""), &text,
		"cannot read the query statistics"); err != nil {
		return err
	}
	return in.Print(map[string]string{"text": text.String()}, func(o *display.Output) { o.Printf("%s", &text) })
}
