package storage

import (
	"cmp"
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/apps"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

func volumeRecoveryVerbs() []*command.Verb {
	node := func() cli.Flag {
		return &cli.StringFlag{Name: "node", Usage: "`NODE`: node that has the volume, if more than one does"}
	}
	return []*command.Verb{
		{Name: "orphans", Summary: "list volumes on nodes that belong to no app", Needs: command.NeedsServer, Run: listOrphans,
			About: "Most orphans were created after the backup that the cluster state was restored from.\n" +
				"An ID such as 3f9a1c2e.vol-12 belongs to another cluster, which no longer runs on that node.",
			Examples: []string{"paas volumes orphans"}},
		{Name: "adopt", Summary: "assign an orphaned volume to an app", Args: "ID [NAME]",
			Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsApp, Changes: true, Run: adoptVolume,
			About:    "The volume keeps its data and its node. The app does not have to exist yet.",
			Flags:    []cli.Flag{node()},
			Examples: []string{"paas volumes adopt vol-12 -a blog", "paas volumes adopt vol-12 uploads -a blog"}},
		{Name: "destroy-orphan", Summary: "delete an orphaned volume and its data", Args: "ID", Takes: command.One,
			Needs: command.NeedsServer, Changes: true, Run: destroyOrphan,
			Flags:    command.DestroyFlags(node()),
			Examples: []string{"paas volumes destroy-orphan vol-12 --yes"}},
		{Name: "accept-loss", Summary: "replace a lost volume with an empty one", Args: "NAME", Takes: command.One,
			Needs: command.NeedsApp, Changes: true, Run: acceptVolumeLoss,
			About: "A replica does not start while the data of its volume is missing. This command lets it start\n" +
				"empty. It deletes nothing: if the data returns, it is listed by paas volumes orphans.\nNAME may also be the volume's ID.",
			Flags:    command.DestroyFlags(),
			Examples: []string{"paas volumes accept-loss data -a blog --yes"}},
	}
}

// adviseOnLoss prints the recovery options for a volume whose data is missing.
func adviseOnLoss(o *display.Output, v *api.VolumeInfo) {
	if v.Missing && !v.Restoring {
		o.Warnf("volume %s of app %s is missing or empty on %s; %s", v.Name, v.App, v.NodeName, apps.RecoveryOptions(v))
	}
}

func listOrphans(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.OrphanedVolumes(ctx)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No orphaned volumes.\n")
			return
		}
		var rows [][]string
		for _, v := range list {
			copyOf := "-"
			if c := v.CopyOf; c != nil {
				copyOf = fmt.Sprintf("%s of %s on %s", c.Name, c.App, volumeNode(c))
			}
			rows = append(rows, []string{string(v.ID), v.NodeName, string(v.App), string(v.Name),
				cmp.Or(string(v.Content), "unknown"), copyOf})
		}
		o.Table([]string{"ID", "NODE", "APP", "VOLUME", "CONTENT", "COPY OF"}, rows)
		if list[len(list)-1].ID.Foreign() {
			o.Notef("An ID with a prefix belongs to another cluster, which is lost or stopped. Adopting it takes it from that cluster.\n")
		}
		o.Next(fmt.Sprintf("paas volumes adopt %s -a %s", list[0].ID, list[0].App))
	})
}

func adoptVolume(ctx context.Context, in *command.Invocation) error {
	wish := api.AdoptVolume{App: in.App, Node: in.String("node")}
	if len(in.Args) > 1 {
		wish.Name = cluster.VolumeName(in.Arg(1))
	}
	v, err := in.Client.AdoptVolume(ctx, cluster.VolumeID(in.Arg(0)), wish)
	if err != nil {
		return err
	}
	return in.Print(v, func(o *display.Output) {
		o.Done("%s on node %s is now volume %s of app %s", v.ID, v.NodeName, v.Name, v.App)
		switch {
		case v.AppGone:
			o.Notef("  app %s does not exist; create it, or create a database of that name with --reuse\n", v.App)
		case !v.Attached():
			o.Next(fmt.Sprintf("paas volumes attach %s /data -a %s", v.Name, v.App))
		}
	})
}

func destroyOrphan(ctx context.Context, in *command.Invocation) error {
	id := cluster.VolumeID(in.Arg(0))
	if err := id.Validate(); err != nil && !id.Foreign() {
		return err
	}
	if err := in.ConfirmDestruction(ctx, string(id),
		"this permanently deletes orphaned volume "+string(id)+" and its data"); err != nil {
		return err
	}
	if err := in.Client.DestroyOrphanedVolume(ctx, id, in.String("node"), id); err != nil {
		return err
	}
	return in.Print(struct {
		ID        cluster.VolumeID `json:"id"`
		Destroyed bool             `json:"destroyed"`
	}{id, true}, func(o *display.Output) { o.Done("orphaned volume %s destroyed", id) })
}

func acceptVolumeLoss(ctx context.Context, in *command.Invocation) error {
	name := cluster.VolumeName(in.Arg(0))
	if err := in.ConfirmDestruction(ctx, string(name),
		fmt.Sprintf("this replaces volume %s of app %s with an empty one", name, in.App)); err != nil {
		return err
	}
	v, err := in.Client.AcceptVolumeLoss(ctx, in.App, name, api.AcceptVolumeLoss{Confirm: name})
	if err != nil {
		return err
	}
	return in.Print(v, func(o *display.Output) {
		o.Done("volume %s starts empty", v.Name)
		o.Notef("  new backups are of the empty volume. For earlier data, restore with --to and a time from: paas volumes backups -a %s\n", v.App)
		o.Next("paas ps -a " + string(v.App))
	})
}
