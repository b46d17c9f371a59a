package host

import (
	"context"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cli/apps"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func drainNode(ctx context.Context, in *command.Invocation) error {
	if !in.Bool("watch") {
		return setNodeSchedule(ctx, in, cluster.ScheduleDraining, func(o *display.Output, n *api.NodeDetail) {
			o.Done("%s is draining  %s", n.Name, o.OutStyle.Dim(replicaCount(len(n.Replicas))+" to move"))
			o.Next("paas nodes drain "+n.Name+" --watch", "paas nodes uncordon "+n.Name)
		})
	}
	if err := in.CheckWait(); err != nil {
		return err
	}
	n, err := in.Client.UpdateNode(ctx, in.Arg(0), api.UpdateNode{Schedule: cluster.ScheduleDraining})
	if err != nil {
		return err
	}
	began := time.Now()
	leave := func() command.DetachNotice {
		return command.DetachNotice{Message: "the drain of " + n.Name + " continues in the background",
			Hint: "see: paas nodes info " + n.Name + "\ncancel it: paas nodes uncordon " + n.Name}
	}
	if err := in.Follow(ctx, leave, func(ctx context.Context, report func(api.Progress)) error {
		err := in.Client.WatchDrain(ctx, string(n.ID), report)
		if rest.LostConnection(err) { // the node may have handed over the address of this connection
			err = in.Client.WatchDrain(ctx, string(n.ID), report)
		}
		return err
	}); err != nil {
		return err
	}
	if in.JSONStream() {
		return nil
	}
	if n, err = in.Client.Node(ctx, string(n.ID)); err != nil {
		return err
	}
	return in.Print(n, func(o *display.Output) {
		state := "empty"
		if len(n.Replicas) > 0 { // a node that is down cannot confirm that they stopped
			state = "drained"
		}
		o.Done("%s is %s  %s", n.Name, state, o.OutStyle.Dim(format.Elapsed(time.Since(began))))
		o.Next("paas nodes remove "+n.Name, "paas nodes uncordon "+n.Name)
	})
}

func removeNode(ctx context.Context, in *command.Invocation) error {
	n, err := in.Client.Node(ctx, in.Arg(0))
	if err != nil {
		return err
	}
	question := fmt.Sprintf("Remove %s (zone %s) from the cluster?", n.Name, n.Zone)
	if len(n.Replicas) > 0 && in.Bool("force") {
		question = fmt.Sprintf("Remove %s (zone %s) from the cluster, with %s on it?", n.Name, n.Zone,
			replicaCount(len(n.Replicas)))
	}
	if err := in.Confirm(ctx, question); err != nil {
		return err
	}
	left, err := volumesOn(ctx, in, n.ID)
	if err != nil {
		return err
	}
	gone, err := in.Client.RemoveNode(ctx, string(n.ID), api.RemoveNode{Force: in.Bool("force")})
	if err != nil {
		return err
	}
	return in.Print(gone, func(o *display.Output) {
		o.Done("%s removed from the cluster", gone.Name)
		o.Notef("  Its certificate is revoked. To add the host again, create a join token: paas join create\n")
		for _, v := range left {
			o.Warnf("%s", apps.LeftBehind(&v, gone.Name))
		}
	})
}

// volumesOn lists the volumes that are bound to a node.
func volumesOn(ctx context.Context, in *command.Invocation, node cluster.NodeID) ([]api.VolumeInfo, error) {
	all, err := in.Client.Volumes(ctx, "")
	return slices.DeleteFunc(all, func(v api.VolumeInfo) bool { return v.Node != node || !v.Written && !v.Attached() }), err
}
