package databases

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// CopyVolume records a move, a clone or a restore, and follows it.
func (a *Backups) CopyVolume(
	ctx context.Context, app cluster.AppName, name cluster.VolumeName, in api.CopyVolume, send func(api.Progress),
) (*api.DeployResult, error) {
	st, _, err := a.FindApp(ctx, app)
	if err != nil {
		return nil, err
	}
	r := control.NewReport(send)
	begin, backup, err := a.planCopy(ctx, r, app, name, in)
	if err != nil {
		return nil, control.Explain(err, "nothing was copied", app)
	}
	if st.Settings().FeatureLevel >= cluster.LevelRecovery || in.Action == api.CopyMove {
		return a.followCopy(ctx, r, begin, func() {})
	}
	return a.RunTask(ctx, app, send, "nothing was copied", func(r *control.Report) (string, error) {
		return a.CopyInRequest(ctx, r, begin, backup)
	})
}

// planCopy checks a copy, and returns the command that begins it. backup is nil unless it is a restore.
func (a *Backups) planCopy(
	ctx context.Context, r *control.Report, app cluster.AppName, name cluster.VolumeName, in api.CopyVolume,
) (begin command.BeginCopy, backup *restoration, err error) {
	st := a.Store.State()
	begin = command.BeginCopy{By: a.By(ctx), App: app, Name: in.Name, Copy: cluster.VolumeCopy{Kind: cluster.CopyKind(in.Action), From: name}}
	if err := a.Authorize(begin); err != nil {
		return begin, nil, err
	}
	source, err := copyable(st, app, name, in)
	if err != nil {
		return begin, nil, err
	}
	if in.Action == api.CopyRestore {
		k, err := a.archiveAt(ctx, app, name, in.To)
		if err == nil {
			a.warnOfLoss(ctx, r, k, in.To)
			backup, err = k.choose(in.To)
		}
		if err != nil {
			return begin, nil, err
		}
		begin.Copy.Archive, begin.Copy.Moment, begin.Copy.Latest = k.id, backup.moment, in.To.IsZero()
	} else {
		begin.Copy.Source = source.ID
	}
	if begin.Node, err = nodeForCopy(st, source, in); err != nil {
		return begin, nil, err
	}
	if in.Action == api.CopyMove {
		err = a.planMove(ctx, st, &begin, source)
		return begin, nil, err
	}
	if in.Action == api.CopyClone {
		if err := a.checkSpace(ctx, st, begin.Node, source); err != nil {
			return begin, nil, err
		}
	}
	return begin, backup, a.absentNode(st, begin.Node, st.VolumeByID(app, begin.Copy.Source))
}

// CopyInRequest makes a clone or a restore while older servers cannot store a copy. No other leader continues it.
func (a *Backups) CopyInRequest(ctx context.Context, r *control.Report, c command.BeginCopy, backup *restoration) (string, error) {
	defer a.Filling(c.App, c.Name)()
	if _, err := a.Store.Propose(ctx, command.BeginVolume{By: a.By(ctx), App: c.App, Name: c.Name, Node: c.Node}); err != nil {
		return "", err
	}
	target, err := a.Store.State().Volume(c.App, c.Name)
	if err != nil {
		return "", err
	}
	err = a.transfer(ctx, r, target, c.Copy, backup)
	if now := a.Store.State().VolumeByID(c.App, target.ID); now == nil || now.Destroyed {
		return "", fmt.Errorf("volume %s was destroyed during the copy", c.Name)
	}
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	if err != nil {
		// If this fails, keepVolumes destroys it after the upgrade.
		_, _ = a.Store.Propose(ctx, command.DestroyVolume{By: a.CleanupBy(ctx), App: c.App, Name: c.Name})
		return "", err
	}
	a.volumes.NoteFilled(target.ID)
	_, err = a.Store.Propose(ctx, command.FinishVolume{By: a.By(ctx), App: c.App, Name: c.Name})
	return copiedText(a.Store.State(), target, c.Copy, backup), err
}

// copyable returns the source volume, or nil when a deleted volume is restored.
func copyable(st *cluster.State, name cluster.AppName, volume cluster.VolumeName, in api.CopyVolume) (*cluster.Volume, error) {
	app, err := st.App(name)
	if err != nil {
		return nil, err
	}
	if app.Service != nil && (in.Action != api.CopyMove || app.Pair != nil) {
		return nil, cluster.Conflict("service", "nothing was copied").Because("%s is a database", name).
			WithHint(fmt.Sprintf("copy it: paas databases restore %s NEW\n"+
				"or fail over to its standby: paas databases fail-over %[1]s", name))
	}
	v, err := st.Volume(name, volume)
	switch {
	case in.Action == api.CopyRestore:
		return v, volume.Validate()
	case err != nil:
		return nil, err
	case !v.Written && in.Action != api.CopyMove:
		return nil, fmt.Errorf("volume %s has no data yet", volume)
	}
	return v, nil
}

// nodeForCopy returns the requested node, else the volume's node if it is up, else the node with the most room.
func nodeForCopy(st *cluster.State, v *cluster.Volume, in api.CopyVolume) (node cluster.NodeID, err error) {
	if in.Node != "" {
		if node, err = control.NodeNamed(st, in.Node); err != nil {
			return "", err
		}
	}
	if node != "" || in.Action == api.CopyMove {
		return node, nil
	}
	if n, err := st.Node(cmp.Or(v, &cluster.Volume{}).Node); err == nil && n.State == cluster.NodeUp {
		return n.ID, nil
	}
	return scheduler.PickNode(st, cluster.Process{}, "")
}

// roomForMove refuses a node on which the replicas of the volumes could not start.
func roomForMove(st *cluster.State, node cluster.NodeID, all ...*cluster.Volume) error {
	refused := cluster.Conflict("volume_node", "volume %s was not moved", all[0].Name).
		WithHint("choose another node with --node; see: paas nodes")
	if node == "" || node == all[0].Node {
		return refused.Because("it is already on %s, and no other node was given", control.NodeName(st, all[0].Node))
	}
	var running []cluster.Process
	counted := map[cluster.ProcessRef]bool{}
	for _, v := range all {
		for _, a := range v.Attachments() {
			app := st.LookupApp(v.AppOf(a))
			if app == nil {
				continue
			}
			process := releaseplan.ProcessesOf(st, app.Name, app.Current)[a.Process]
			if reasons := scheduler.NoRoomFor(st, "", process, node); reasons != nil {
				return refused.Because("%s", strings.Join(reasons, "; "))
			}
			if ref := (cluster.ProcessRef{App: app.Identity(), Type: a.Process}); !counted[ref] && app.Quantity(a.Process) > 0 {
				counted[ref], running = true, append(running, process)
			}
		}
	}
	if reasons := scheduler.NoRoomForAll(st, running, node); reasons != nil {
		return refused.Because("its %d replicas do not fit together: %s", len(running), strings.Join(reasons, "; "))
	}
	return nil
}

// warnOfLostNeighbors reports whether a process type with a restored volume cannot start, because another of its volumes
// is lost. It names the command that restores each of those.
func (a *Backups) warnOfLostNeighbors(r *control.Report, app cluster.AppName, name cluster.VolumeName) (found bool) {
	st := a.Store.State()
	v, err := st.Volume(app, name)
	if err != nil {
		return false
	}
	for _, other := range st.ColocatedWith(v)[1:] {
		if other.Node != "" && other.Node != v.Node || a.volumes.Missing(st, other) {
			found = true
			r.Warn(fmt.Sprintf("%s cannot start until volume %s is restored too: paas volumes restore %[2]s --in-place -a %[3]s",
				other.FirstAttachment(), other.Name, other.App))
		}
	}
	return found
}

// rollBackCopy destroys the target of a copy if that is still incomplete, which also restarts what a move has stopped.
func rollBackCopy(ctx context.Context, c *control.Plane, target *cluster.Volume) error {
	v := c.Store.State().VolumeByID(target.App, target.ID)
	if v == nil || !v.Incomplete || v.Destroyed {
		return nil
	}
	_, err := c.Store.Propose(ctx, command.RollBackCopy{By: c.By(ctx), App: v.App, ID: v.ID})
	return err
}
