package storage

import (
	"context"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/apps"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// VolumesVerb returns the command "paas volumes".
func VolumesVerb() *command.Verb {
	return &command.Verb{Name: "volumes", Aliases: []string{"volume"}, Group: command.GroupChange,
		Summary: "data that outlives an app's replicas",
		About: "A volume is a directory on one node. It is attached to one process type, which then has one\n" +
			"replica at most, on that node. More: paas help volumes",
		Examples: []string{"paas volumes create data && paas volumes attach data /data", "paas volumes"},
		Verbs: append([]*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list an app's volumes, also of an app that is gone",
				Needs: command.NeedsServer, Run: listVolumes,
				Flags:    append(command.AppFlags(), &cli.BoolFlag{Name: "all", Usage: "of all apps"}),
				Examples: []string{"paas volumes list", "paas volumes list --all"}},
			{Name: "info", Aliases: []string{"show"}, Summary: "show a volume", Args: "NAME", Takes: command.One,
				Needs: command.NeedsApp, Run: showVolume,
				Examples: []string{"paas volumes info data"}},
			{Name: "create", Aliases: []string{"new"}, Summary: "create a volume", Args: "NAME", Takes: command.One,
				Needs: command.NeedsApp, Changes: true, Run: createVolume,
				Flags:    []cli.Flag{&cli.StringFlag{Name: "node", Usage: "`NODE` for its data; without it the first replica's"}},
				Examples: []string{"paas volumes create data", "paas volumes create data --node host-2"}},
			attachVerb(), detachVerb(),
			{Name: "destroy", Aliases: []string{"delete"}, Summary: "destroy a volume and its data for good",
				Args: "NAME", Takes: command.One, Needs: command.NeedsApp, Changes: true, Run: destroyVolume,
				About: "Nothing else ever removes the data: no release, no end of the app, no paas down --purge, no\n" +
					"removal of the node. The name has to be typed again, or given with --confirm.",
				Flags:    []cli.Flag{&cli.StringFlag{Name: "confirm", Usage: "the volume's `NAME` again"}},
				Examples: []string{"paas volumes destroy data --confirm data"}},
		}, append(volumeDataVerbs(), volumeRecoveryVerbs()...)...)}
}

func attachVerb() *command.Verb {
	return &command.Verb{Name: "attach", Summary: "give a volume to a process type", Args: "NAME PATH",
		Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsApp, Changes: true, Run: attachVolume,
		About: "Its replica is replaced by one that finds the volume at PATH. From then on the type has one\n" +
			"replica at most, and each release stops it before it starts the next one.",
		Flags:    command.WaitFlags(&cli.StringFlag{Name: "process", Usage: "process `TYPE` that gets it", Value: "web"}),
		Examples: []string{"paas volumes attach data /data", "paas volumes attach data /var/lib/queue --process worker"}}
}

func detachVerb() *command.Verb {
	return &command.Verb{Name: "detach", Summary: "take a volume from its process type; the data stays", Args: "NAME",
		Takes: command.One, Needs: command.NeedsApp, Changes: true, Run: detachVolume,
		Flags: command.WaitFlags(), Examples: []string{"paas volumes detach data"}}
}

func listVolumes(ctx context.Context, in *command.Invocation) error {
	all := in.Bool("all")
	if in.App == "" && !all {
		if err := in.FindApp(ctx); err != nil {
			return err
		}
	}
	if all {
		in.App = ""
	}
	list, err := in.Client.Volumes(ctx, in.App)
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
			rows = append(rows, []string{string(v.App), string(v.Name), attachedTo(&v), v.Path, volumeNode(&v),
				o.State(volumeState(&v))})
		}
		o.Table([]string{"APP", "VOLUME", "PROCESS", "PATH", "NODE", "STATE"}, rows)
		for _, v := range list {
			adviseOnLoss(o, &v)
		}
		apps.PrintOperations(o, list...)
	})
}

func attachedTo(v *api.VolumeInfo) string {
	if v.Attached() {
		return string(v.Process)
	}
	return "-"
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
		at := "nothing"
		if v.Attached() {
			at = fmt.Sprintf("%s at %s", v.Process, v.Path)
		}
		g, word := volumeState(v)
		o.Fields([][2]string{{"Volume", string(v.Name)}, {"App", string(v.App)}, {"State", o.State(g, word)},
			{"Attached", at}, {"Node", volumeNode(v)},
			{"ID", string(v.ID)}, {"Created", v.CreatedAt.Local().Format(time.DateTime) + " by " + v.CreatedBy}})
		adviseOnLoss(o, v)
		apps.PrintOperations(o, *v)
	})
}

func createVolume(ctx context.Context, in *command.Invocation) error {
	v, err := in.Client.CreateVolume(ctx, in.App, api.CreateVolume{Name: cluster.VolumeName(in.Arg(0)), Node: in.String("node")})
	if err != nil {
		return err
	}
	return in.Print(v, func(o *display.Output) {
		o.Done("volume %s is created", v.Name)
		o.Next("paas volumes attach " + string(v.Name) + " /data")
	})
}

func attachVolume(ctx context.Context, in *command.Invocation) error {
	v, err := in.Client.AttachVolume(ctx, in.App, cluster.VolumeName(in.Arg(0)),
		api.AttachVolume{Process: cluster.ProcessType(in.String("process")), Path: in.Arg(1)})
	if err != nil {
		return err
	}
	return remounted(ctx, in, v.Process, v.Name, func(o *display.Output) {
		o.Done("volume %s is at %s in %s", v.Name, v.Path, v.Process)
		o.Notef("  %s has one replica at most now; each release stops it before it starts the next one\n", v.Process)
	})
}

func detachVolume(ctx context.Context, in *command.Invocation) error {
	before, err := in.Client.Volume(ctx, in.App, cluster.VolumeName(in.Arg(0)))
	if err != nil {
		return err
	}
	if err := in.Client.DetachVolume(ctx, in.App, before.Name); err != nil {
		return err
	}
	return remounted(ctx, in, before.Process, before.Name, func(o *display.Output) {
		o.Done("volume %s is attached to nothing; its data stays", before.Name)
	})
}

// remounted waits until the process type runs with its current volumes.
func remounted(ctx context.Context, in *command.Invocation, t cluster.ProcessType, name cluster.VolumeName,
	say func(*display.Output)) error {
	if !in.Bool("detach") && t != "" {
		if err := apps.AwaitSettled(ctx, in, []cluster.ProcessType{t}); err != nil {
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
	if err := in.ConfirmName(ctx, string(name),
		"this destroys volume "+string(name)+" of app "+string(in.App)+" and its data for good"); err != nil {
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
		o.Done("volume %s is destroyed", name)
		switch {
		case v.NodeGone:
			o.Notef("  node %s is no member any more: what it has of the data stays there\n", v.NodeName)
		case v.NodeDown:
			o.Notef("  node %s is down: its data goes when it returns\n", v.NodeName)
		}
	})
}
