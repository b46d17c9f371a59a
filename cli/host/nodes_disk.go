package host

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func nodesDiskVerb() *command.Verb {
	return &command.Verb{Name: "disk", Summary: "show disk usage, and free disk space", Args: "[NODE]", Takes: command.UpToOne,
		Needs: command.NeedsServer, Run: showDisk,
		About: "The default node is the leader. --free deletes the build cache of paas, Docker's\n" +
			"copies of the images of earlier releases, and old build logs. It keeps all volumes and backups, and\n" +
			"rollbacks still work. A server does most of this automatically when its disk is 80% full.\n" +
			"If release images fill the disk, add --keep-releases. You cannot roll back to a deleted release.",
		Flags: []cli.Flag{&cli.BoolFlag{Name: "free", Usage: "delete caches first"}, command.YesFlag(),
			&cli.BoolFlag{Name: "by-app", Usage: "list the usage of each app"},
			&cli.IntFlag{Name: "keep-releases", DefaultText: "all", Usage: "`N`: with --free, delete all but the last N releases of every app"}},
		Examples: []string{"paas nodes disk", "paas nodes disk --by-app", "paas nodes disk web-3 --free", "paas nodes disk --free --keep-releases 5"}}
}

func showDisk(ctx context.Context, in *command.Invocation) error {
	node := in.Arg(0)
	if node == "" {
		status, err := in.Client.Status(ctx)
		if err != nil {
			return err
		}
		node = status.Leader
	}
	usage, err := requestDisk(ctx, in, node)
	if err != nil {
		return err
	}
	return in.Print(usage, func(o *display.Output) {
		if in.Bool("free") {
			o.Done("Freed %s on %s", display.BytesUsed(float64(usage.FreedBytes)), usage.Node)
		}
		for _, s := range usage.Space {
			o.Notef("The disk of %s at %s is %s.\n", usage.Node, s.Path, s)
		}
		header, rows := diskByKind(usage)
		if in.Bool("by-app") {
			header, rows = diskByApp(usage)
		}
		if len(rows) > 0 {
			o.Table(header, rows)
		}
		if in.Bool("by-app") && len(rows) > 1 {
			o.Notef("A layer that several images share counts for each of their apps.\n")
		}
		for _, r := range usage.Replicas {
			if r.Bytes >= notableBytes {
				o.Notef("Replica %s of %s has %s of container files.\n", r.Instance, r.App, display.BytesUsed(float64(r.Bytes)))
			}
		}
		if len(usage.Apps) > 0 && !in.Bool("by-app") {
			o.Next("paas nodes disk " + usage.Node + " --by-app")
		}
		if usage.Problem != "" {
			o.Warnf("%s", format.OneLine(usage.Problem))
		}
	})
}

// notableBytes hides replicas that have written only a few files at their start.
const notableBytes = 1 << 20

func diskByKind(usage *api.DiskUsage) (header []string, rows [][]string) {
	for _, u := range usage.Uses {
		rows = append(rows, []string{u.Kind, display.BytesUsed(float64(u.Bytes)), u.Cleanup})
	}
	return []string{"DATA", "SIZE", "CLEANUP"}, rows
}

func diskByApp(usage *api.DiskUsage) (header []string, rows [][]string) {
	for _, u := range usage.Apps {
		row := []string{string(u.App)}
		for _, bytes := range []int64{u.TotalBytes(), u.ContainerBytes, u.VolumeBytes, u.LogBytes, u.ImageBytes, u.BackupBytes} {
			row = append(row, display.BytesUsed(float64(bytes)))
		}
		rows = append(rows, row)
	}
	return []string{"APP", "TOTAL", "CONTAINERS", "VOLUMES", "LOGS", "IMAGES", "BACKUPS"}, rows
}

// requestDisk frees the space that the flags ask for, and returns the usage.
func requestDisk(ctx context.Context, in *command.Invocation, node string) (*api.DiskUsage, error) {
	switch {
	case !in.Bool("free") && in.IsSet("keep-releases"):
		return nil, cluster.Invalid("release", "--keep-releases requires --free").
			WithHint("for example: paas nodes disk --free --keep-releases 5")
	case !in.Bool("free"):
		noteMeasurement(in, node)
		return in.Client.DiskUsage(ctx, node)
	}
	in.Header()
	var free api.FreeDisk
	if in.IsSet("keep-releases") {
		free.KeepReleases = new(in.Int("keep-releases"))
		if err := in.Confirm(ctx, fmt.Sprintf("Delete all but the last %d releases of every app?", *free.KeepReleases)); err != nil {
			return nil, err
		}
	}
	noteMeasurement(in, node)
	return in.Client.FreeDisk(ctx, node, free)
}

func noteMeasurement(in *command.Invocation, node string) {
	if in.Out.ErrTTY {
		in.Out.Notef("Measuring the disk of %s. With many files, this takes minutes.\n", format.OneLine(node))
	}
}
