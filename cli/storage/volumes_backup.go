package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/observe"
	"paas/cluster"
	"paas/cluster/format"
)

func backUpFlags() []cli.Flag {
	return command.TaskFlags(&cli.BoolFlag{Name: "verify", Usage: "run a restore test of the latest backup instead"},
		&cli.StringFlag{Name: "schedule", Usage: "`on|off`: enable or disable scheduled backups instead"})
}

func dataNodeFlag() cli.Flag {
	return &cli.StringFlag{Name: "node", Usage: "`NODE`: node that stores the data"}
}

func diskFlag() cli.Flag {
	return &cli.StringFlag{Name: "disk", Usage: "`DIR`: offered directory that stores the data, or default", DefaultText: "that of the volume"}
}

func momentFlag() cli.Flag {
	return &cli.StringFlag{Name: "to",
		Usage: "`TIME`: point in time to restore, in local time, such as '2026-12-01 14:30:05', or 2h for 2 hours ago"}
}

// restoreMoment reads --to; zero without it.
func restoreMoment(in *command.Invocation) (time.Time, error) {
	to, err := observe.ParseTime("to", in.String("to"), time.Now())
	if to.After(time.Now()) {
		return to, cluster.Invalid("to", "nothing was restored").
			Because("%s is in the future", format.Zoned(to)).WithHint("omit --to to restore the latest data")
	}
	return to, err
}

func volumeDataVerbs() []*command.Verb {
	return []*command.Verb{
		{Name: "backup", Summary: "back up a volume, now or daily", Args: "NAME", Takes: command.One,
			Needs: command.NeedsApp, Changes: true, Flags: backUpFlags(),
			Run: func(ctx context.Context, in *command.Invocation) error {
				return backUp(ctx, in, cluster.VolumeName(in.Arg(0)))
			},
			About: "The backup is a crash-consistent snapshot, which reads and stores only what has changed since the\n" +
				"last one. The replica is paused while files that changed during the backup are read again.",
			Examples: []string{"paas volumes backup data", "paas volumes backup data --schedule on"}},
		{Name: "backups", Summary: "list volume backups, even of a destroyed app", Needs: command.NeedsApp,
			Run: listBackups, Examples: []string{"paas volumes backups"}},
		{Name: api.CopyRestore, Summary: "restore a backup in place, or to a new volume", Args: "NAME [NEW]",
			Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsApp, Changes: true,
			Run: restoreWith(copyVolume, restoreVolumeInPlace), Flags: restoreFlags(diskFlag()), About: inPlaceAbout,
			Examples: []string{"paas volumes restore data --in-place --to 1d", "paas volumes restore data yesterday --to 1d"}},
		{Name: api.CopyClone, Summary: "copy a volume to a new volume", Args: "NAME NEW",
			Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsApp, Changes: true, Run: copyVolume,
			Flags: command.TaskFlags(dataNodeFlag(), diskFlag()), Examples: []string{"paas volumes clone data copy"}},
		{Name: api.CopyMove, Summary: "move a volume to another node or disk", Args: "NAME [OLD]",
			Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsApp, Changes: true, Run: copyVolume,
			About: "All volumes that must share its node move with it. The original data is kept in the volume OLD, which\n" +
				"defaults to NAME-old.",
			Flags:    command.TaskFlags(dataNodeFlag(), diskFlag()),
			Examples: []string{"paas volumes move data --node h2", "paas volumes move data --disk /mnt/big"}},
	}
}

func backUp(ctx context.Context, in *command.Invocation, volume cluster.VolumeName) error {
	action := in.String("schedule")
	switch {
	case action == "" && in.Bool("verify"):
		action = api.BackUpVerify
	case action == "":
		action = api.BackUpNow
	case action != api.BackUpOn && action != api.BackUpOff || in.Bool("verify"):
		return cluster.Invalid("data_backup", "the schedule was not changed").
			WithHint("use --schedule on or --schedule off, without --verify")
	}
	return in.Task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.BackUp(ctx, in.App, volume, api.BackUp{Action: action}, report)
	})
}

func copyVolume(ctx context.Context, in *command.Invocation) (err error) {
	wish := api.CopyVolume{Action: in.Verb.Name, Name: cluster.VolumeName(in.Arg(0) + "-old"), Node: in.String("node"),
		Disk: hostPath(in, "disk")}
	if len(in.Args) > 1 {
		wish.Name = cluster.VolumeName(in.Arg(1))
	}
	if wish.To, err = restoreMoment(in); err != nil {
		return err
	}
	return in.Task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		res, err := in.Client.CopyVolume(ctx, in.App, cluster.VolumeName(in.Arg(0)), wish, report)
		return res, afterLostConnection(err, in.App)
	})
}

func listBackups(ctx context.Context, in *command.Invocation) error {
	all, err := in.Client.Archives(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("No backups.\n")
			o.Next("paas volumes backup NAME --schedule on")
		}
		if len(all) > 0 && o.OutTTY && in.App != "" {
			o.Notef("Backups of %s:\n\n", in.App)
		}
		for _, a := range all {
			o.Fields(append([][2]string{{"Volume", string(a.Volume)},
				{o.Value(format.Reworded("Directory", "Folder")), string(a.ID)}}, archiveFields(o, a)...))
			if o.OutTTY {
				o.Fields(fullBackupFields(a))
			}
			o.Printf("\n")
		}
	})
}

// fullBackupFields lists the full backups of an archive, the oldest first. It leaves out those that are a restorable
// time of their own, because archiveFields shows them.
func fullBackupFields(a api.ArchiveInfo) (fields [][2]string) {
	for _, at := range a.Full {
		if !slices.ContainsFunc(a.Spans, func(s api.BackupSpan) bool { return spanText(s) == BackupTime(at) }) {
			fields = append(fields, [2]string{"Backup", BackupTime(at)})
		}
	}
	return fields
}

// BackupTime formats the time of a backup so that --to with the result selects it.
func BackupTime(at time.Time) string { return format.Zoned(api.BackupSecond(at).Local()) }

func spanText(s api.BackupSpan) string {
	first := s.First()
	if s.To.After(first) {
		return "any second from " + format.Zoned(first.Local()) + " to " + format.Zoned(s.To.Local())
	}
	return format.Zoned(first.Local())
}

// archiveFields describes the backups of one volume or service.
func archiveFields(o *display.Output, a api.ArchiveInfo) [][2]string {
	kept := "; kept until " + format.Zoned(a.EndedAt.Add(cluster.BackupsKept).Local())
	if a.Replaced || a.Successor != "" {
		kept = o.Value(format.Reworded(kept+", or longer if backup-days is above 7", kept))
	}
	schedule := "only on request"
	if a.Scheduled {
		schedule = "automatic"
	} else if a.Replaced {
		schedule = "from before a restore in place" + kept
	} else if a.Successor != "" {
		schedule = "from before a clock correction" + kept
	} else if !a.EndedAt.IsZero() {
		schedule = o.Value(format.Reworded("source destroyed", "of what was destroyed")) + kept
	}
	if a.Failure != "" {
		schedule += "; the last one failed: " + a.Failure
	}
	fields := [][2]string{{"Backups", schedule}}
	if a.Progress != "" {
		fields = append(fields, [2]string{"Running", a.Progress})
	}
	if len(a.Spans) == 0 {
		fields = append(fields, [2]string{"Restorable", "nothing: the first backup is not complete"})
	}
	for _, s := range a.Spans {
		fields = append(fields, [2]string{"Restorable", spanText(s)})
	}
	for _, at := range a.Damaged {
		fields = append(fields, [2]string{"Damaged", "the backup from " + BackupTime(at) + " needs a newer one with the same data"})
	}
	if n := len(a.Full); n > 0 && a.EndedAt.IsZero() && slices.ContainsFunc(a.Damaged, a.Full[n-1].Equal) {
		fields = append(fields, [2]string{"Repair", "make a new backup: paas volumes backup " + string(a.Volume) + " -a " + string(a.App)})
	}
	for _, c := range a.Copies {
		text := format.Bytes(c.Bytes) + " on " + c.Place
		if c.Partial {
			text += o.Value(format.Reworded(" (a partial cache)", ""))
		}
		if c.Failure != "" {
			text += ", which fails: " + c.Failure
		}
		if a.OneHost {
			text += ", the host of the data itself; add a bucket: paas backup storage set URL"
		}
		fields = append(fields, [2]string{"Copy", text})
	}
	rehearsal := "none yet"
	if r := a.Rehearsal; r != nil {
		rehearsal = fmt.Sprintf("%s %s in %s: %s", map[bool]string{false: "passed", true: "FAILED"}[r.Failed],
			display.Ago(r.At), format.Elapsed(r.Took), r.Result)
	}
	return append(fields, [2]string{o.Value(format.Reworded("Verified", "Rehearsal")), rehearsal})
}

// afterLostConnection adds a hint about the fate of a move, clone or restore if err is a broken connection.
func afterLostConnection(err error, app cluster.AppName) error {
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok || e.Code != "broken" {
		return err
	}
	return e.Because("the operation may continue on the server").
		WithHint(fmt.Sprintf("watch it: paas events -f -a %s\nsee its state, and how to cancel it: paas volumes -a %[1]s", app))
}
