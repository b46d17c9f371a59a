package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
	"paas/services"
)

func planFlag() cli.Flag { return &cli.StringFlag{Name: "plan", Usage: "`PLAN`: " + services.Plans()} }

func syncFlag() cli.Flag {
	return &cli.BoolFlag{Name: "sync", Usage: "a standby for which each commit waits"}
}

// serviceCareVerbs lists the commands that keep a service's data safe.
func serviceCareVerbs() []*verb {
	return []*verb{
		{name: "backup", summary: "make a full backup now", args: "NAME", takes: one, needs: needsServer, changes: true, flags: backUpFlags(),
			run:   onService(func(ctx context.Context, in *invocation, s service) error { return backUp(ctx, in, s.Service.Volume()) }),
			about: "Backups are made by themselves, too. paas services info shows them.", examples: []string{"paas services backup db", "paas services backup db --verify"}},
		{name: "backups", summary: "show what can be restored, also of a service that is gone", args: "NAME", takes: one, needs: needsServer, run: listServiceBackups,
			examples: []string{"paas services backups db"}},
		{name: "restore", aliases: []string{"clone"}, summary: "create a new service with the data of now, or of an earlier time", args: "NAME NEW", takes: arity{min: 2, max: 2},
			needs: needsServer, changes: true, run: restoreService, flags: taskFlags(momentFlag(), planFlag(), dataNodeFlag()),
			about:    "It works from backups, also if NAME is down or was destroyed. NAME stays as it is.",
			examples: []string{"paas services restore db db2 --to '2026-12-01 14:30'", "paas services clone db staging-db"}},
		{name: "standby", summary: "add or remove the copy that takes over when a host is lost", args: "NAME on|off", takes: arity{min: 2, max: 2}, needs: needsServer, changes: true,
			run: onService(changeStandby), flags: taskFlags(syncFlag(), dataNodeFlag(), &cli.BoolFlag{Name: "accept-loss", Usage: "remove it also if it may have the newest data"}),
			about: "A synchronous standby stays one until --sync=false.", examples: []string{"paas services standby db on --sync"}},
		{name: "fail-over", aliases: []string{"failover"}, summary: "let the standby take over", args: "NAME", takes: one, needs: needsServer, changes: true, run: onService(changeStandby),
			flags: taskFlags(&cli.BoolFlag{Name: "accept-loss", Usage: "also if the standby is not in step"},
				&cli.BoolFlag{Name: api.StandbyPause, Usage: "turn automatic failover off instead, for maintenance"},
				&cli.BoolFlag{Name: api.StandbyResume, Usage: "turn automatic failover on again"}),
			examples: []string{"paas services fail-over db", "paas services fail-over db --pause"}},
		{name: "upgrade", summary: "move to the newest image, or to another major version", args: "NAME", takes: one, needs: needsServer, changes: true, run: onService(upgradeService),
			about: "Without flags the service restarts on the newest image of its major version, the standby first.\nA major upgrade has three steps: --version, --switch, --finish.",
			flags: taskFlags(&cli.StringFlag{Name: "version", Usage: "copy it to a new service of this major `VERSION`, which follows it"},
				&cli.StringFlag{Name: "as", Usage: "`NAME` of the new service, instead of NAME-VERSION"},
				&cli.BoolFlag{Name: api.UpgradeSwitch, Usage: "let the service that follows serve the apps; once more goes back"},
				&cli.BoolFlag{Name: api.UpgradeFinish, Usage: "end the replication between both"}),
			examples: []string{"paas services upgrade db", "paas services upgrade db --version 18", "paas services upgrade db --switch"}},
		{name: "rotate", summary: "give a service and its linked apps a new password", args: "NAME", takes: one, needs: needsServer, changes: true, run: onService(rotatePassword),
			flags: taskFlags(), examples: []string{"paas services rotate db"}},
		{name: "queries", summary: "show the slowest queries", args: "NAME", takes: one, needs: needsServer, run: onService(showQueries), examples: []string{"paas services queries db"}},
	}
}

func listServiceBackups(ctx context.Context, in *invocation) error {
	in.app = cluster.AppName(in.arg(0))
	if err := in.app.Validate(); err != nil {
		return err
	}
	return listBackups(ctx, in)
}

func restoreService(ctx context.Context, in *invocation) (err error) {
	wish := api.CreateService{From: cluster.AppName(in.arg(0))}
	wish.To, err = restoreMoment(in)
	if err := cmp.Or(err, wish.From.Validate()); err != nil {
		return err
	}
	return makeService(ctx, in, wish)
}

func changeStandby(ctx context.Context, in *invocation, s service) error {
	wish := api.ChangeStandby{Node: in.String("node"), AcceptLoss: in.Bool("accept-loss")}
	switch {
	case in.Bool(api.StandbyPause) && in.Bool(api.StandbyResume), wish.AcceptLoss && (in.Bool(api.StandbyPause) || in.Bool(api.StandbyResume)):
		return cluster.Invalid("standby", "the standby was not changed").WithHint("give only one of --pause, --resume and --accept-loss")
	case in.Bool(api.StandbyPause):
		wish.Action = api.StandbyPause
	case in.Bool(api.StandbyResume):
		wish.Action = api.StandbyResume
	case len(in.args) == 1:
		wish.Action = api.StandbyFailOver
	case in.arg(1) == "off":
		wish.Action = api.StandbyOff
	case in.arg(1) != "on":
		return cluster.Invalid("standby", "the standby was not changed").WithHint(fmt.Sprintf("write on or off: paas services standby %s on", s.Name))
	case in.Bool("sync"), !in.IsSet("sync") && s.Pair != nil && s.Pair.Sync:
		wish.Action = api.StandbySync
	default:
		wish.Action = api.StandbyAsync
	}
	return in.task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.client.ChangeStandby(ctx, s.Name, wish, report)
	})
}

func upgradeService(ctx context.Context, in *invocation, s service) error {
	wish := api.UpgradeService{Version: in.String("version"), Name: cluster.AppName(in.String("as"))}
	if wish.Version != "" || wish.Name != "" {
		wish.Action = api.UpgradeBegin
	}
	for _, step := range []string{api.UpgradeSwitch, api.UpgradeFinish} {
		if in.Bool(step) && wish.Action != "" {
			return cluster.Invalid("service_version", "%s was not upgraded", s.Name).WithHint("take one step at a time: --version, then --switch, then --finish")
		} else if in.Bool(step) {
			wish.Action = step
		}
	}
	if wish.Action == "" {
		return rebuild(ctx, in)
	}
	return in.task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.client.UpgradeService(ctx, s.Name, wish, report)
	})
}

func rotatePassword(ctx context.Context, in *invocation, s service) error {
	return in.task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.client.RotatePassword(ctx, s.Name, report)
	})
}

func showQueries(ctx context.Context, in *invocation, s service) error {
	var text strings.Builder
	if err := transferData(ctx, in, s.exec(services.Queries), strings.NewReader(""), &text, "the queries were not read"); err != nil {
		return err
	}
	return in.print(map[string]string{"text": text.String()}, func(o *display.Output) { o.Printf("%s", &text) })
}
