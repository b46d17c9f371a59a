package host

import (
	"context"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster/format"
)

func nodesDiskVerb() *command.Verb {
	return &command.Verb{Name: "disk", Summary: "show disk usage, and free disk space", Args: "[NODE]", Takes: command.UpToOne,
		Needs: command.NeedsServer, Run: showDisk,
		About: "The default node is the leader, which runs the builds. --free deletes the build cache of paas, Docker's\n" +
			"copies of the images of earlier releases, and old build logs. It keeps all volumes and backups, and\n" +
			"rollbacks still work. A server does this automatically when its disk is 80% full.",
		Flags:    []cli.Flag{&cli.BoolFlag{Name: "free", Usage: "delete caches first"}},
		Examples: []string{"paas nodes disk", "paas nodes disk web-3 --free"}}
}

func showDisk(ctx context.Context, in *command.Invocation) error {
	node, request := in.Arg(0), in.Client.DiskUsage
	if node == "" {
		status, err := in.Client.Status(ctx)
		if err != nil {
			return err
		}
		node = status.Leader
	}
	if in.Bool("free") {
		in.Header()
		request = in.Client.FreeDisk
	}
	usage, err := request(ctx, node)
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
		var rows [][]string
		for _, u := range usage.Uses {
			rows = append(rows, []string{u.Kind, display.BytesUsed(float64(u.Bytes)), u.Cleanup})
		}
		if len(rows) > 0 {
			o.Table([]string{"DATA", "SIZE", "CLEANUP"}, rows)
		}
		if usage.Problem != "" {
			o.Warnf("%s", format.OneLine(usage.Problem))
		}
	})
}
