package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/builder/plain"
	"paas/cli/display"
	"paas/cluster"
)

func backUpFlags() []cli.Flag {
	return taskFlags(&cli.BoolFlag{Name: "verify", Usage: "restore the newest backup for a test instead"},
		&cli.StringFlag{Name: "schedule", Usage: "switch regular backups `on|off` instead"})
}

func dataNodeFlag() cli.Flag {
	return &cli.StringFlag{Name: "node", Usage: "`NODE` that gets the data"}
}

func momentFlag() cli.Flag {
	return &cli.StringFlag{Name: "to", Usage: "`TIME` to go back to, in this machine's zone: '2026-12-01 14:30:05', or 2h for two hours ago"}
}

// restoreMoment reads --to; zero without it.
func restoreMoment(in *invocation) (time.Time, error) {
	to, err := moment("to", in.String("to"), time.Now())
	if to.After(time.Now()) {
		return to, cluster.Invalid("to", "nothing was restored").Because("%s is in the future", to.Format(time.DateTime+" MST")).WithHint("leave out --to for the newest data")
	}
	return to, err
}

func volumeDataVerbs() []*verb {
	return []*verb{
		{name: "backup", summary: "back a volume up, now or every day", args: "NAME", takes: one, needs: needsApp, changes: true, flags: backUpFlags(),
			run:      func(ctx context.Context, in *invocation) error { return backUp(ctx, in, cluster.VolumeName(in.arg(0))) },
			about:    "The backup shows one moment. The replica stands still while the files are read again that\nchanged during the backup.",
			examples: []string{"paas volumes backup data", "paas volumes backup data --schedule on"}},
		{name: "backups", summary: "show what can be restored, also of an app that is gone", needs: needsApp, run: listBackups, examples: []string{"paas volumes backups"}},
		{name: api.CopyRestore, summary: "fill a new volume from a backup", args: "NAME NEW", takes: arity{min: 2, max: 2}, needs: needsApp, changes: true, run: copyVolume,
			flags: taskFlags(momentFlag(), dataNodeFlag()), examples: []string{"paas volumes restore data yesterday --to 1d"}},
		{name: api.CopyClone, summary: "copy a volume into a new one", args: "NAME NEW", takes: arity{min: 2, max: 2}, needs: needsApp, changes: true, run: copyVolume,
			flags: taskFlags(dataNodeFlag()), examples: []string{"paas volumes clone data copy"}},
		{name: api.CopyMove, summary: "move a volume to another node", args: "NAME [OLD]", takes: arity{min: 1, max: 2}, needs: needsApp, changes: true, run: copyVolume,
			about: "Its replica is stopped during the copy. The old data stays in the volume OLD, or NAME-old.",
			flags: taskFlags(dataNodeFlag()), examples: []string{"paas volumes move data --node h2"}},
	}
}

func backUp(ctx context.Context, in *invocation, volume cluster.VolumeName) error {
	action := in.String("schedule")
	switch {
	case action == "" && in.Bool("verify"):
		action = api.BackUpVerify
	case action == "":
		action = api.BackUpNow
	case action != api.BackUpOn && action != api.BackUpOff || in.Bool("verify"):
		return cluster.Invalid("data_backup", "the schedule was not changed").WithHint("write --schedule on or --schedule off, without --verify")
	}
	return in.task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.client.BackUp(ctx, in.app, volume, api.BackUp{Action: action}, report)
	})
}

func copyVolume(ctx context.Context, in *invocation) (err error) {
	wish := api.CopyVolume{Action: in.verb.name, Name: cluster.VolumeName(in.arg(0) + "-old"), Node: in.String("node")}
	if len(in.args) > 1 {
		wish.Name = cluster.VolumeName(in.arg(1))
	}
	if wish.To, err = restoreMoment(in); err != nil {
		return err
	}
	return in.task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		res, err := in.client.CopyVolume(ctx, in.app, cluster.VolumeName(in.arg(0)), wish, report)
		return res, afterLostConnection(err, in.app)
	})
}

func listBackups(ctx context.Context, in *invocation) error {
	all, err := in.client.Archives(ctx, in.app)
	if err != nil {
		return err
	}
	return in.print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("No backups.\n")
			o.Next("paas volumes backup NAME --schedule on")
		}
		for _, a := range all {
			o.Fields(append([][2]string{{"Volume", string(a.Volume)}, {"Folder", string(a.ID)}}, archiveFields(a)...))
			o.Printf("\n")
		}
	})
}

// archiveFields describes the backups of one volume or service.
func archiveFields(a api.ArchiveInfo) [][2]string {
	const form = time.DateTime + " MST"
	schedule := "only on request"
	if a.Scheduled {
		schedule = "automatic"
	} else if !a.EndedAt.IsZero() {
		schedule = "of what was destroyed; kept until " + a.EndedAt.Add(cluster.BackupsKept).Local().Format(form)
	}
	if a.Failure != "" {
		schedule += "; the last one failed: " + a.Failure
	}
	fields := [][2]string{{"Backups", schedule}}
	if len(a.Spans) == 0 {
		fields = append(fields, [2]string{"Restorable", "nothing: the first backup is not complete"})
	}
	for _, s := range a.Spans {
		first := s.From.Add(time.Second - 1).Truncate(time.Second) // a time that --to accepts
		text := first.Local().Format(form)
		if s.To.After(first) {
			text = "any second from " + text + " to " + s.To.Local().Format(form)
		}
		fields = append(fields, [2]string{"Restorable", text})
	}
	for _, c := range a.Copies {
		text := plain.Bytes(c.Bytes) + " on " + c.Place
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
		rehearsal = fmt.Sprintf("%s %s in %s: %s", map[bool]string{false: "passed", true: "FAILED"}[r.Failed], display.Ago(r.At), display.ShortDuration(r.Took), r.Result)
	}
	return append(fields, [2]string{"Rehearsal", rehearsal})
}
