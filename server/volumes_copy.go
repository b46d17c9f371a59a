package server

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/scheduler"
	"paas/store"
)

// CopyVolume implements api.BackupService.
func (a *archives) CopyVolume(ctx context.Context, app cluster.AppName, name cluster.VolumeName, in api.CopyVolume, send func(api.Progress)) (*api.DeployResult, error) {
	return a.task(ctx, app, send, "nothing was copied", func(r *report) (string, error) {
		st := a.store.State()
		v, err := copyable(st, app, name, in.Action)
		if err != nil {
			return "", err
		}
		source := func(ctx context.Context, w io.Writer) error { return a.readVolume(ctx, v, w) }
		finish, text := store.FinishVolume{App: app, Name: in.Name}, fmt.Sprintf("volume %s holds a copy of %s", in.Name, name)
		if in.Action == api.CopyRestore {
			k, err := a.archiveAt(ctx, app, name, in.To)
			if err != nil {
				return "", err
			}
			backup, err := k.choose(in.To)
			if err != nil {
				return "", err
			}
			source, text = backup.write, text+" as of "+utc(backup.moment)
		}
		node, err := nodeForCopy(st, v, in)
		if err != nil {
			return "", err
		}
		var begin store.Command = store.BeginVolume{By: a.by(ctx), App: app, Name: in.Name, Node: node}
		if in.Action == api.CopyMove {
			begin = store.BeginMove{By: a.by(ctx), App: app, Name: name, To: in.Name, Node: node}
			finish.Replaces, text = name, fmt.Sprintf("volume %s is on %s; its old data stays in volume %s", name, nodeName(st, node), in.Name)
		}
		defer a.volumes.copying(app, in.Name)()
		if _, err := a.store.Propose(ctx, begin); err != nil {
			return "", err
		}
		target, err := a.store.State().Volume(app, in.Name)
		if err != nil {
			return "", err
		}
		defer func() {
			ctx, cancel := aside(ctx)
			defer cancel()
			_ = a.rollBackCopy(ctx, target) // keepVolumes tries again, on whichever server leads
		}()
		if in.Action == api.CopyMove {
			if err := a.awaitUnused(ctx, r, v); err != nil {
				return "", err
			}
		}
		r.step("Copying %s to %s", name, nodeName(st, node))
		return text, a.fillVolume(ctx, target, finish, source)
	})
}

// copyable returns the volume that is copied; nil for one that is gone and is restored.
func copyable(st *cluster.State, name cluster.AppName, volume cluster.VolumeName, action string) (*cluster.Volume, error) {
	app, err := st.App(name)
	if err != nil {
		return nil, err
	}
	if app.Service != nil && (action != api.CopyMove || app.Pair != nil) {
		return nil, cluster.Conflict("service", "nothing was copied").Because("%s is a service", name).
			WithHint(fmt.Sprintf("copy it: paas services restore %s NEW\nor swap it with its standby: paas services fail-over %[1]s", name))
	}
	v, err := st.Volume(name, volume)
	switch {
	case action == api.CopyRestore:
		return v, volume.Validate()
	case err != nil:
		return nil, err
	case !v.Written:
		return nil, fmt.Errorf("volume %s has no data yet", volume)
	case action == api.CopyMove && v.Attached() && len(st.AttachedTo(name, v.Process)) > 1:
		return nil, cluster.Conflict("volume_used", "volume %s was not moved", volume).Because("%s has other volumes, and runs on one node", v.Process).
			WithHint("detach them, move each one, and attach them again")
	}
	return v, nil
}

// nodeForCopy returns the node that was asked for, else that of the volume if it is up, else the freest one.
func nodeForCopy(st *cluster.State, v *cluster.Volume, in api.CopyVolume) (node cluster.NodeID, err error) {
	if in.Node != "" {
		if node, err = nodeNamed(st, in.Node); err != nil {
			return "", err
		}
	}
	if in.Action == api.CopyMove {
		return node, roomForMove(st, v, node)
	}
	if node != "" {
		return node, nil
	}
	if n, err := st.Node(cmp.Or(v, &cluster.Volume{}).Node); err == nil && n.State == cluster.NodeUp {
		return n.ID, nil
	}
	return scheduler.PickNode(st, cluster.Process{}, "")
}

// roomForMove refuses a node on which the volume's replica could not start.
func roomForMove(st *cluster.State, v *cluster.Volume, node cluster.NodeID) error {
	refused := cluster.Conflict("volume_node", "volume %s was not moved", v.Name).WithHint("name another node with --node; see: paas nodes")
	if node == "" || node == v.Node {
		return refused.Because("it is on %s, and no other node is named", nodeName(st, v.Node))
	}
	if app, err := st.App(v.App); err == nil && v.Attached() {
		if reasons := scheduler.NoRoomFor(st, "", processesOf(st, v.App, app.Current)[v.Process], node); reasons != nil {
			return refused.Because("%s", strings.Join(reasons, "; "))
		}
	}
	return nil
}

// awaitUnused waits until the replica that has a volume has stopped.
func (a *archives) awaitUnused(ctx context.Context, r *report, v *cluster.Volume) error {
	if a.store.State().HolderOf(v) != nil {
		r.step("Stopping %s", v.Process)
	}
	return a.until(ctx, func(st *cluster.State) (bool, error) {
		_, away := a.sessions.Node(v.Node)
		return st.HolderOf(v) == nil, away
	})
}

func (a *archives) fillVolume(ctx context.Context, v *cluster.Volume, finish store.FinishVolume, source func(context.Context, io.Writer) error) error {
	request := mesh.VolumeRequest{App: v.App, Volume: a.store.State().RefOf(v).Mount}
	err := piped(ctx, source, func(in io.Reader) error {
		return a.sessions.Volume(ctx, v.Node, request, &mesh.Bytes{In: in, Out: io.Discard})
	})
	if err != nil {
		return err
	}
	if now := a.store.State().VolumeByID(v.App, v.ID); now == nil || now.Destroyed {
		return fmt.Errorf("volume %s was destroyed during the copy", v.Name)
	}
	finish.By = a.by(ctx)
	_, err = a.store.Propose(ctx, finish)
	return err
}

// rollBackCopy destroys the target of a copy if that is still incomplete, which also restarts what a move has stopped.
func (c *control) rollBackCopy(ctx context.Context, target *cluster.Volume) error {
	v := c.store.State().VolumeByID(target.App, target.ID)
	if v == nil || !v.Incomplete || v.Destroyed {
		return nil
	}
	_, err := c.store.Propose(ctx, store.RollBackCopy{By: c.by(ctx), App: v.App, ID: v.ID})
	return err
}
