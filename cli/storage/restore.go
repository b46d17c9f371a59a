package storage

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
	"paas/cluster/format"
)

const inPlaceAbout = "With --in-place, the restored data takes over the name, the apps and the backup schedule of NAME,\n" +
	"which is unavailable meanwhile. The old data is kept in another volume, and --from with that volume\n" +
	"undoes the restore."

// restoreFlags returns the flags of both restore commands, followed by more.
func restoreFlags(more ...cli.Flag) []cli.Flag {
	return command.TaskFlags(append([]cli.Flag{momentFlag(), dataNodeFlag(), command.YesFlag(),
		&cli.BoolFlag{Name: "in-place", Usage: "replace the data of NAME, and keep its old data in another volume"},
		&cli.StringFlag{Name: "from", Usage: "`VOLUME`: with --in-place, copy this volume instead of a backup"}}, more...)...)
}

// restoreWith returns the action of a restore command, which calls one of the two functions.
func restoreWith(toNew, inPlace func(context.Context, *command.Invocation) error) func(context.Context, *command.Invocation) error {
	return func(ctx context.Context, in *command.Invocation) error {
		refused := cluster.Invalid("data_backup", "nothing was restored").
			WithHint(fmt.Sprintf("replace its data: paas %s %s --in-place\nor restore to a new name: paas %[1]s %[2]s NEW", in.Verb.Path(), in.Arg(0)))
		switch replaces := in.Bool("in-place"); {
		case replaces == (len(in.Args) > 1):
			return refused.Because("it needs either a new name or --in-place")
		case in.IsSet("from") && (!replaces || in.IsSet("to")):
			return refused.Because("--from needs --in-place, and cannot be combined with --to")
		case !replaces:
			return toNew(ctx, in)
		case in.IsSet("plan"):
			return refused.Because("a restore in place keeps the plan")
		case in.Project != "":
			return refused.Because("a database stays in its project when it is restored in place").WithHint("omit --project")
		}
		return inPlace(ctx, in)
	}
}

func restoreVolumeInPlace(ctx context.Context, in *command.Invocation) error {
	return restoreInPlace(ctx, in, cluster.VolumeName(in.Arg(0)), "volume "+in.Arg(0))
}

func restoreServiceInPlace(ctx context.Context, in *command.Invocation, s service) error {
	return restoreInPlace(ctx, in, s.Service.Volume(), "database "+string(s.Name))
}

func restoreInPlace(ctx context.Context, in *command.Invocation, volume cluster.VolumeName, title string) (err error) {
	wish := api.CopyVolume{Action: api.CopyRestore, InPlace: true, From: cluster.VolumeName(in.String("from")), Node: in.String("node"),
		Disk: hostPath(in, "disk")}
	if wish.To, err = restoreMoment(in); err != nil {
		return err
	}
	with := "its latest backup"
	if wish.From != "" {
		with = "a copy of volume " + string(wish.From)
	} else if !wish.To.IsZero() {
		with = "its data as of " + format.Zoned(wish.To.Local())
	}
	if err := in.Confirm(ctx, fmt.Sprintf("Replace %s with %s? %s is stopped meanwhile, and the old data is kept.", title, with, in.App)); err != nil {
		return err
	}
	return in.Task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		res, err := in.Client.CopyVolume(ctx, in.App, volume, wish, report)
		return res, afterLostConnection(err, in.App)
	})
}
