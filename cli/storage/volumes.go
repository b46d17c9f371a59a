package storage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/apps"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// VolumesVerb returns the command "paas volumes".
func VolumesVerb() *command.Verb {
	return &command.Verb{Name: "volumes", Aliases: []string{"volume"}, Group: command.GroupChange,
		Summary: "manage persistent volumes",
		About: "A volume is a directory on one node. The process type that it is attached to runs at most one\n" +
			"replica, on that node. See paas help volumes.",
		Examples: []string{"paas volumes create data && paas volumes attach data /app/uploads", "paas volumes"},
		Verbs: append([]*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list an app's volumes, even if it was destroyed",
				Needs: command.NeedsServer, Projects: true, Run: listVolumes,
				Flags:    append(command.AppFlags(), &cli.BoolFlag{Name: "all", Usage: "list the volumes of all apps"}),
				Examples: []string{"paas volumes list", "paas volumes list --all", "paas volumes list -p shop"}},
			{Name: "info", Aliases: []string{"show"}, Summary: "show details of a volume", Args: "NAME", Takes: command.One,
				Needs: command.NeedsApp, Run: showVolume,
				Examples: []string{"paas volumes info data"}},
			{Name: "create", Aliases: []string{"new"}, Summary: "create a volume", Args: "NAME", Takes: command.One,
				Needs: command.NeedsApp, Changes: true, Run: createVolume,
				Flags: []cli.Flag{&cli.StringFlag{Name: "node",
					Usage: "`NODE`: node that stores the data; defaults to the node of the first replica"},
					&cli.StringFlag{Name: "disk", Usage: "`DIR`: create the volume in this directory, which a node offers"},
					&cli.StringFlag{Name: "directory", Usage: "`DIR`: use this existing directory in an offered one, with its files"}},
				Examples: []string{"paas volumes create data", "paas volumes create data --node host-2",
					"paas volumes create data --disk /mnt/big", "paas volumes create photos --directory /mnt/nas/photos"}},
			attachVerb(), detachVerb(),
			{Name: "destroy", Aliases: []string{"delete"}, Summary: "permanently delete a volume and its data",
				Args: "NAME", Takes: command.One, Needs: command.NeedsApp, Changes: true, Run: destroyVolume,
				About: "A volume's data survives deployments, destroying the app, paas down --purge and removing the node. A\n" +
					"volume that was created with --directory keeps its files even after this command. To confirm, type the\n" +
					"volume name, or pass -a and --yes.",
				Flags:    command.DestroyFlags(),
				Examples: []string{"paas volumes destroy data -a blog --yes"}},
		}, slices.Concat(volumeKeepVerbs(), volumeDataVerbs(), volumeArchiveVerbs(), volumeRecoveryVerbs())...)}
}

func attachVerb() *command.Verb {
	return &command.Verb{Name: "attach", Summary: "attach a volume to a process type", Args: "NAME PATH",
		Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsApp, Changes: true, Run: attachVolume,
		About: "Replaces the replica with one that has the volume mounted at PATH. The process type is then limited\n" +
			"to one replica, and each deployment stops the old replica before it starts the new one. To share\n" +
			"a volume between process types, attach it to each with --process; they then run on its node.",
		Flags:    command.WaitFlags(&cli.StringFlag{Name: "process", Usage: "`TYPE`: process type to attach the volume to", Value: "web"}),
		Examples: []string{"paas volumes attach data /app/uploads", "paas volumes attach data /var/lib/queue --process worker"}}
}

func detachVerb() *command.Verb {
	return &command.Verb{Name: "detach", Summary: "detach a volume, keeping its data", Args: "NAME",
		Takes: command.One, Needs: command.NeedsApp, Changes: true, Run: detachVolume,
		Flags:    command.WaitFlags(&cli.StringFlag{Name: "process", Usage: "`TYPE`: detach a shared volume only from this process type"}),
		Examples: []string{"paas volumes detach data"}}
}

// selectedVolumes returns the volumes of the selected app or project, or all.
func selectedVolumes(ctx context.Context, in *command.Invocation) ([]api.VolumeInfo, error) {
	if in.Project != "" {
		return projectVolumes(ctx, in)
	}
	if in.AllApps() {
		return in.Client.Volumes(ctx, "")
	}
	if in.App == "" {
		err := in.FindApp(ctx)
		if err != nil {
			return nil, err
		}
	}
	return in.Client.Volumes(ctx, in.App)
}

func projectVolumes(ctx context.Context, in *command.Invocation) ([]api.VolumeInfo, error) {
	info, err := in.Client.Project(ctx, in.Project)
	if err != nil {
		return nil, err
	}
	all, err := in.Client.Volumes(ctx, "")
	return slices.DeleteFunc(all, func(v api.VolumeInfo) bool {
		return !slices.ContainsFunc(info.Apps, func(a api.AppInfo) bool { return a.Name == v.App })
	}), err
}

func listVolumes(ctx context.Context, in *command.Invocation) error {
	list, err := selectedVolumes(ctx, in)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No volumes.\n")
			o.Next("paas volumes create data")
			return
		}
		var rows [][]string
		for _, v := range list {
			types, paths := attachmentCells(&v)
			rows = append(rows, []string{string(v.App), string(v.Name), types, paths, volumeNode(&v),
				o.State(volumeState(&v))})
		}
		o.Table([]string{"APP", "VOLUME", "PROCESS", "PATH", "NODE", "STATE"}, rows)
		for _, v := range list {
			if v.Location.Path() != "" {
				o.Notef("Volume %s of %s uses %s.\n", v.Name, v.App, v.Location.Describe())
			}
			adviseOnLoss(o, &v)
		}
		apps.PrintOperations(o, list...)
	})
}

// attachmentCells returns the process types of a volume and their paths, separated by commas.
func attachmentCells(v *api.VolumeInfo) (types, paths string) {
	for _, a := range v.Attachments() {
		types, paths = types+","+a.String(), paths+","+a.Path
	}
	return cmp.Or(strings.TrimPrefix(types, ","), "-"), strings.TrimPrefix(paths, ",")
}

// volumeNode is where the data is.
func volumeNode(v *api.VolumeInfo) string {
	switch {
	case v.Node == "":
		return "-"
	case v.NodeGone:
		return v.NodeName + " (removed)"
	case v.NodeDown:
		return v.NodeName + " (down)"
	}
	return v.NodeName
}

// volumeState is a volume's use in one phrase.
func volumeState(v *api.VolumeInfo) (display.Glyph, string) {
	switch {
	case v.NodeGone:
		return display.Bad, "out of reach"
	case v.NodeDown:
		return display.Bad, "waits for its node"
	case v.Missing:
		return display.Bad, "its data is missing"
	case v.Incomplete:
		return display.Busy, "its copy is not complete"
	case v.UsedBy != "" && v.Attached():
		return display.Good, "used by " + v.UsedBy
	case v.UsedBy != "":
		return display.Busy, "left by " + v.UsedBy
	case v.AppGone:
		return display.Idle, "its app is gone"
	case v.Attached():
		return display.Idle, "attached, not used"
	}
	return display.Idle, "not attached"
}

func showVolume(ctx context.Context, in *command.Invocation) error {
	v, err := in.Client.Volume(ctx, in.App, cluster.VolumeName(in.Arg(0)))
	if err != nil {
		return err
	}
	return in.Print(v, func(o *display.Output) {
		var mounts []string
		for _, a := range v.Attachments() {
			mounts = append(mounts, fmt.Sprintf("%s at %s", a, a.Path))
		}
		at := cmp.Or(strings.Join(mounts, ", "), "nothing")
		g, word := volumeState(v)
		fields := [][2]string{{"Volume", string(v.Name)}, {"App", string(v.App)}, {"State", o.State(g, word)},
			{"Attached", at}, {"Node", volumeNode(v)},
			{"ID", string(v.ID)}, {"Created", format.LocalTime(v.CreatedAt) + " by " + v.CreatedBy}}
		if v.Location.Path() != "" {
			fields = append(fields, [2]string{"Location", v.Location.Describe()})
		}
		o.Fields(fields)
		adviseOnLoss(o, v)
		apps.PrintOperations(o, *v)
	})
}

// hostPath returns a flag with a directory of a node, without the slash that a shell's completion adds.
func hostPath(in *command.Invocation, flag string) string {
	return cmp.Or(strings.TrimRight(in.String(flag), "/"), in.String(flag))
}

func createVolume(ctx context.Context, in *command.Invocation) error {
	v, err := in.Client.CreateVolume(ctx, in.App, api.CreateVolume{Name: cluster.VolumeName(in.Arg(0)), Node: in.String("node"),
		Location: cluster.VolumeLocation{Disk: hostPath(in, "disk"), Directory: hostPath(in, "directory")}})
	if err != nil {
		return err
	}
	return in.Print(v, func(o *display.Output) {
		o.Done("volume %s created", v.Name)
		o.Next("paas volumes attach " + string(v.Name) + " PATH")
	})
}

func attachVolume(ctx context.Context, in *command.Invocation) error {
	t := cmp.Or(cluster.ProcessType(in.String("process")), cluster.ProcessWeb)
	name, attach := cluster.VolumeName(in.Arg(0)), api.AttachVolume{Process: t, Path: in.Arg(1)}
	if in.IsSet("process") { // a forgotten flag must not add a second writer
		before, err := in.Client.Volume(ctx, in.App, name)
		attach.Share = err == nil && before.Attached() && before.PathFor(t) == "" // otherwise the attach reports the error
	}
	if err := in.ConfirmFileLoss(ctx, t); err != nil {
		return err
	}
	v, err := in.Client.AttachVolume(ctx, in.App, name, attach)
	if err != nil {
		return err
	}
	return remounted(ctx, in, []cluster.ProcessType{t}, v.Name, func(o *display.Output) {
		o.Done("volume %s mounted at %s in %s", v.Name, v.PathFor(t), t)
		o.Notef("  %s is now limited to one replica; each deployment stops the old one before it starts the new one\n", t)
		if types, _ := attachmentCells(v); len(v.Shared) > 0 {
			o.Notef("  The volume is shared: %s run on its node\n", strings.ReplaceAll(types, ",", ", "))
		}
	})
}

func detachVolume(ctx context.Context, in *command.Invocation) error {
	only := cluster.ProcessType(in.String("process"))
	if err := only.Validate(); err != nil && in.IsSet("process") {
		return err
	}
	before, err := in.Client.Volume(ctx, in.App, cluster.VolumeName(in.Arg(0)))
	if err != nil {
		return err
	}
	var types []cluster.ProcessType
	for _, a := range before.Attachments() {
		if a.Guest == "" && (only == "" || a.Process == only) {
			types = append(types, a.Process)
		}
	}
	if len(types) > 0 {
		if err := in.ConfirmFileLoss(ctx, types...); err != nil {
			return err
		}
	}
	if err := in.Client.DetachVolume(ctx, in.App, before.Name, only); err != nil {
		return err
	}
	return remounted(ctx, in, types, before.Name, func(o *display.Output) {
		o.Done("volume %s detached; its data is kept", before.Name)
	})
}

// remounted waits until the process types run with their current volumes.
func remounted(ctx context.Context, in *command.Invocation, types []cluster.ProcessType, name cluster.VolumeName,
	say func(*display.Output)) error {
	if !in.Bool("detach") && len(types) > 0 {
		if err := apps.AwaitSettled(ctx, in, types); err != nil {
			return err
		}
	}
	if in.JSONStream() {
		return nil
	}
	v, err := in.Client.Volume(ctx, in.App, name) // as it is now
	if err != nil {
		return err
	}
	return in.Print(v, say)
}

func destroyVolume(ctx context.Context, in *command.Invocation) error {
	name := cluster.VolumeName(in.Arg(0))
	v, err := in.Client.Volume(ctx, in.App, name)
	if err != nil {
		return err // before anybody types a name
	}
	effect := "this permanently deletes volume " + string(name) + " of app " + string(in.App) + " and its data"
	if v.Location.Directory != "" {
		effect = fmt.Sprintf("this removes volume %s of app %s, and keeps the files in %s", name, in.App, v.Location.Directory)
	}
	if err := in.ConfirmDestruction(ctx, string(name), effect); err != nil {
		return err
	}
	if err := in.Client.DestroyVolume(ctx, in.App, name, name); err != nil {
		return err
	}
	return in.Print(struct {
		App       cluster.AppName    `json:"app"`
		Volume    cluster.VolumeName `json:"volume"`
		Destroyed bool               `json:"destroyed"`
	}{in.App, name, true}, func(o *display.Output) {
		o.Done("volume %s destroyed", name)
		switch {
		case v.Location.Directory != "":
			o.Notef("  the files in %s are kept\n", v.Location.Directory)
		case v.NodeGone:
			o.Notef("  node %s was removed from the cluster, so the data remains on its disk\n", v.NodeName)
		case v.NodeDown:
			o.Notef("  node %s is down; the data will be deleted when it returns\n", v.NodeName)
		}
	})
}
