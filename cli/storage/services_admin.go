package storage

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cli/display"
	"paas/cluster"
	"paas/services"
)

func planFlag() cli.Flag { return &cli.StringFlag{Name: "plan", Usage: "`PLAN`: " + services.Plans()} }

func syncFlag() cli.Flag {
	return &cli.BoolFlag{Name: "sync", Usage: "a standby for which each commit waits"}
}

// serviceAdminVerbs returns the commands that protect and maintain a service's data.
func serviceAdminVerbs() []*command.Verb {
	return []*command.Verb{
		{Name: "backup", Summary: "make a full backup now", Args: "NAME", Takes: command.One, Needs: command.NeedsServer,
			Changes: true, Flags: backUpFlags(),
			Run: onService(func(ctx context.Context, in *command.Invocation, s service) error {
				return backUp(ctx, in, s.Service.Volume())
			}),
			About:    "Backups are made by themselves, too. paas databases info shows them.",
			Examples: []string{"paas databases backup db", "paas databases backup db --verify"}},
		{Name: "backups", Summary: "show what can be restored, also of a service that is gone", Args: "NAME",
			Takes: command.One, Needs: command.NeedsServer, Run: listServiceBackups,
			Examples: []string{"paas databases backups db"}},
		{Name: "restore", Aliases: []string{"clone"},
			Summary: "create a new service with the data of now, or of an earlier time", Args: "NAME NEW",
			Takes: command.Arity{Min: 2, Max: 2},
			Needs: command.NeedsServer, Changes: true, Run: restoreService,
			Flags:    command.TaskFlags(momentFlag(), planFlag(), dataNodeFlag()),
			About:    "It works from backups, also if NAME is down or was destroyed. NAME stays as it is.",
			Examples: []string{"paas databases restore db db2 --to '2026-12-01 14:30'", "paas databases clone db staging-db"}},
		{Name: "standby", Summary: "add or remove the copy that takes over when a host is lost", Args: "NAME on|off",
			Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsServer, Changes: true,
			Run: onService(changeStandby),
			Flags: command.TaskFlags(syncFlag(), dataNodeFlag(),
				&cli.BoolFlag{Name: "accept-loss", Usage: "remove it also if it may have the newest data"}),
			About:    "A synchronous standby stays one until --sync=false.",
			Examples: []string{"paas databases standby db on --sync"}},
		{Name: "fail-over", Aliases: []string{"failover"}, Summary: "let the standby take over", Args: "NAME",
			Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: onService(changeStandby),
			Flags: command.TaskFlags(&cli.BoolFlag{Name: "accept-loss", Usage: "also if the standby is not in step"},
				&cli.BoolFlag{Name: api.StandbyPause, Usage: "turn automatic failover off instead, for maintenance"},
				&cli.BoolFlag{Name: api.StandbyResume, Usage: "turn automatic failover on again"}),
			Examples: []string{"paas databases fail-over db", "paas databases fail-over db --pause"}},
		{Name: "upgrade", Summary: "move to the newest image, or to another major version", Args: "NAME",
			Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: onService(upgradeService),
			About: "Without flags the service restarts on the newest image of its major version, the standby first.\nA major upgrade has three steps: --version, --switch, --finish.",
			Flags: command.TaskFlags(&cli.StringFlag{Name: "version",
				Usage: "copy it to a new service of this major `VERSION`, which follows it"},
				&cli.StringFlag{Name: "as", Usage: "`NAME` of the new service, instead of NAME-VERSION"},
				&cli.BoolFlag{Name: api.UpgradeSwitch, Usage: "let the service that follows serve the apps; once more goes back"},
				&cli.BoolFlag{Name: api.UpgradeFinish, Usage: "end the replication between both"}),
			Examples: []string{"paas databases upgrade db", "paas databases upgrade db --version 18",
				"paas databases upgrade db --switch"}},
		{Name: "rotate", Summary: "give a service and its linked apps a new password", Args: "NAME", Takes: command.One,
			Needs: command.NeedsServer, Changes: true, Run: onService(rotatePassword),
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
	wish := api.CreateService{From: cluster.AppName(in.Arg(0))}
	wish.To, err = restoreMoment(in)
	if err := cmp.Or(err, wish.From.Validate()); err != nil {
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
			WithHint("give only one of --pause, --resume and --accept-loss")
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
			WithHint(fmt.Sprintf("write on or off: paas databases standby %s on", s.Name))
	case in.Bool("sync"), !in.IsSet("sync") && s.Pair != nil && s.Pair.Sync:
		wish.Action = api.StandbySync
	default:
		wish.Action = api.StandbyAsync
	}
	return in.Task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.ChangeStandby(ctx, s.Name, wish, report)
	})
}

func upgradeService(ctx context.Context, in *command.Invocation, s service) error {
	wish := api.UpgradeService{Version: in.String("version"), Name: cluster.AppName(in.String("as"))}
	if wish.Version != "" || wish.Name != "" {
		wish.Action = api.UpgradeBegin
	}
	for _, step := range []string{api.UpgradeSwitch, api.UpgradeFinish} {
		if in.Bool(step) && wish.Action != "" {
			return cluster.Invalid("service_version", "%s was not upgraded", s.Name).
				WithHint("take one step at a time: --version, then --switch, then --finish")
		} else if in.Bool(step) {
			wish.Action = step
		}
	}
	if wish.Action == "" {
		return deploy.Rebuild(ctx, in)
	}
	return in.Task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.UpgradeService(ctx, s.Name, wish, report)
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
		"the queries were not read"); err != nil {
		return err
	}
	return in.Print(map[string]string{"text": text.String()}, func(o *display.Output) { o.Printf("%s", &text) })
}
