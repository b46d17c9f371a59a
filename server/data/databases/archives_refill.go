package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/internal/wait"
	"paas/scheduler"
	"paas/server/control"
	"paas/store/command"
)

// After a restore from the bucket, a volume is pending while it has an inherited archive and none of its own. That is
// the whole record of the work, so any leader continues it. A volume that a host still has only gets its new archive.
// Any other is replaced by a new volume that is filled from the inherited archive; the old one stays, under another name.

// refillRetry is the delay between attempts to refill a volume.
const refillRetry = 10 * time.Second

// pendingArchive returns the newest inherited archive of a volume that is pending; else nil.
func pendingArchive(st *cluster.State, v *cluster.Volume) *cluster.Archive {
	if all := InheritedBy(st, v); len(all) > 0 && st.ArchiveOf(v.App, v.Name) == nil {
		return all[0]
	}
	return nil
}

// pendingVolumes returns the volumes that are pending, those of services first.
func pendingVolumes(st *cluster.State) (all []*cluster.Volume) {
	for x := range st.Archives() {
		if x.Inherited == nil {
			continue
		}
		app, err := st.App(x.App)
		v, gone := st.Volume(x.App, x.Volume)
		switch {
		case err != nil || gone != nil || app.Destroying || pendingArchive(st, v) != x:
		case x.Service != nil:
			all = slices.Insert(all, 0, v)
		default:
			all = append(all, v)
		}
	}
	return all
}

// refill works on pending volumes, one at a time, and returns when there is none: only a restore makes them.
func (a *Backups) refill(ctx context.Context) error {
	began, reported, retry := time.Now(), map[cluster.VolumeID]string{}, map[cluster.VolumeID]time.Time{}
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, time.Second) {
		pending := pendingVolumes(a.Store.State())
		if len(pending) == 0 {
			return nil
		}
		for _, v := range pending {
			if time.Now().Before(retry[v.ID]) {
				continue
			}
			err := a.settle(ctx, v.App, v.Name, began)
			if err == nil || ctx.Err() != nil {
				continue
			}
			retry[v.ID] = time.Now().Add(refillRetry)
			if text := control.FailureText(err); text != reported[v.ID] {
				reported[v.ID] = text
				a.Log.Warn("failed to restore a volume", "app", string(v.App), "volume", string(v.Name), "err", err)
				a.Audit(ctx, "restore.failed", v.App, v.Name, "volume %s has not been restored yet: %s", v.Name, text)
			}
		}
	}
	return nil
}

// dataState is the known state of the data of a volume.
type dataState int

const (
	dataUnknown dataState = iota // a connected node has not reported yet, or has the volume and is about to get it back
	dataIntact                   // its node has it, or the standby's node has a copy
	dataLost                     // no connected node has it
)

// dataStateOf judges a volume by the reports of the nodes that are connected.
func dataStateOf(st *cluster.State, v *cluster.Volume, held scheduler.Holdings, connected func(cluster.NodeID) bool) dataState {
	copies := []*cluster.Volume{v}
	if app, err := st.App(v.App); err == nil && app.Pair != nil {
		if standby, err := st.Volume(v.App, app.Service.StandbyVolume()); err == nil {
			copies = append(copies, standby)
		}
	}
	found, anyNode := dataLost, false
	for n := range st.Nodes() {
		if !n.Apps || !connected(n.ID) {
			continue
		}
		anyNode = true
		_, reported := held[n.ID]
		for _, c := range copies {
			ref := st.RefOf(c)
			i := ref.Find(held[n.ID])
			has := i >= 0 && !held[n.ID][i].Content.Lacks(ref.Mount)
			switch {
			case c.Node == n.ID && (has || n.FeatureLevel < cluster.LevelRecovery): // an older agent reports nothing
				return dataIntact
			case has || !reported && n.FeatureLevel >= cluster.LevelRecovery:
				found = dataUnknown
			}
		}
	}
	if !anyNode {
		return dataUnknown
	}
	return found
}

func (a *Backups) connected(node cluster.NodeID) bool {
	_, err := a.sessions.Node(node)
	return err == nil
}

// dataState judges the volume that has a name now. A node whose engine does not respond has not reported.
func (a *Backups) dataState(app cluster.AppName, name cluster.VolumeName) dataState {
	st := a.Store.State()
	v, err := st.Volume(app, name)
	if err != nil {
		return dataUnknown
	}
	return dataStateOf(st, v, a.volumes.KnownHoldings(st), a.connected)
}

// settle ends the pending phase of a volume, unless it is too early to give its host up. The leader's term began at
// began.
func (a *Backups) settle(ctx context.Context, app cluster.AppName, name cluster.VolumeName, began time.Time) error {
	st := a.Store.State()
	v, err := st.Volume(app, name)
	if err != nil {
		return err
	}
	x := pendingArchive(st, v)
	switch fate := a.dataState(app, name); {
	case x == nil:
		return nil
	case v.ID != x.Inherited.Volume: // it was refilled already, or a user has replaced it
	case fate == dataIntact:
		a.Audit(ctx, "restore.kept", app, name, "volume %s keeps the data that is still on a node", name)
	case fate == dataUnknown && time.Since(began) > x.Inherited.Wait+time.Minute:
		return errors.New("a node has not reported its volumes, or has a copy that is not attached; see: paas nodes, paas volumes orphans")
	case fate == dataUnknown || time.Since(began) < x.Inherited.Wait:
		return nil
	default:
		backup, err := a.newestBackup(ctx, v)
		if err != nil {
			return err
		}
		if backup != nil || v.Written {
			return a.refillVolume(ctx, v, refillName(x), backup) // the next pass sees the result
		}
	}
	_, err = a.Store.Propose(ctx, command.KeepArchive{By: control.Platform(), ID: cluster.ArchiveID(identity.NewID()), App: app,
		Volume: name, Scheduled: x.Inherited.Scheduled, Default: x.Undecided})
	return err
}

// refillName is the name of the new volume while it is filled, and of the lost one afterwards.
func refillName(x *cluster.Archive) cluster.VolumeName {
	return cluster.VolumeName(fmt.Sprintf("%.27s-restore-%.4s", x.Volume, x.ID))
}

// newestBackup returns the newest data that a volume has inherited; nil if there is none.
func (a *Backups) newestBackup(ctx context.Context, v *cluster.Volume) (*restoration, error) {
	for _, point := range RecoveryPoints(a.Store.State(), v) {
		k, err := a.keeper(ctx, point.Archive)
		if err == nil {
			err = k.replicator.Refresh(ctx) // a place that cannot be listed may have newer data
		}
		if err != nil {
			return nil, err
		}
		if r := k.substitute.Load(); r != nil {
			return r, nil
		}
		if err := k.checkFormerBuckets(); err != nil {
			return nil, err
		}
		if spans := k.replicator.Summary().Spans; len(spans) > 0 { // the bucket may lack the last seconds
			return k.choose(cluster.Earlier(point.Moment, spans[len(spans)-1].To))
		}
	}
	return nil, nil
}

// refillVolume replaces a lost volume by one with the data of a backup. That has the name name until it is complete.
func (a *Backups) refillVolume(ctx context.Context, lost *cluster.Volume, name cluster.VolumeName, backup *restoration) error {
	ctx, cancel := context.WithTimeout(ctx, BackupTimeLimit)
	defer cancel()
	app, err := a.Store.State().App(lost.App)
	if err != nil {
		return err
	}
	if backup == nil {
		return fmt.Errorf("the bucket has no backup of it; %s", AdviceWithoutBackup(app, lost))
	}
	if left, _ := a.Store.State().Volume(app.Name, name); left != nil && left.Incomplete {
		return nil // keepVolumes is about to roll an interrupted attempt back
	}
	defer a.Filling(app.Name, name)()
	if err := a.fillReplacement(ctx, app, lost, name, backup); err != nil {
		return err
	}
	if a.dataState(app.Name, lost.Name) != dataLost { // its host came back meanwhile
		return nil
	}
	if err := a.giveUp(ctx, lost); err != nil {
		return err
	}
	if _, err := a.Store.Propose(ctx, command.FinishVolume{By: control.Platform(), App: app.Name, Name: name,
		Replaces: lost.Name}); err != nil {
		return err
	}
	a.Log.Info("volume restored from its backup", "app", string(app.Name), "volume", string(lost.Name))
	a.Audit(ctx, "restore.refilled", app.Name, lost.Name,
		"volume %s was restored as of %s; if its former node returns, that node's data appears as volume %s", lost.Name,
		backup.when(), name)
	return nil
}

// fillReplacement makes the incomplete volume name, and writes a backup into it.
func (a *Backups) fillReplacement(
	ctx context.Context, app *cluster.App, lost *cluster.Volume, name cluster.VolumeName, backup *restoration,
) error {
	st, version := a.Store.State(), app.Current
	if d := st.ActiveDeployment(app.Name); version == 0 && d != nil {
		version = d.Release
	}
	release, err := st.Release(app.Name, version)
	if err != nil && app.Service != nil {
		return fmt.Errorf("%s has no release; restore it under another name: paas databases restore %[1]s NEW", app.Name)
	}
	node, err := a.nodeForRefill(st, lost, cmp.Or(release, &cluster.Release{}))
	if err != nil {
		return err
	}
	var begin command.Command = command.BeginVolume{By: control.Platform(), App: app.Name, Name: name, Node: node}
	if a.connected(lost.Node) { // the host is there without its data, and its replica has to stop
		begin = command.BeginMove{By: control.Platform(), App: app.Name, Name: lost.Name, To: name, Node: node}
	}
	if _, err := a.Store.Propose(ctx, begin); err != nil {
		return err
	}
	v, err := a.Store.State().Volume(app.Name, name)
	if err != nil {
		return err
	}
	mount := a.Store.State().RefOf(v).Mount
	if app.Service != nil {
		mount.Path = lost.Path
		_, err := backup.load(ctx, node, mesh.Assignment{App: app.Name, Image: release.Image, Mounts: []cluster.Mount{mount}})
		return backup.substituteAfter(ctx, err, node, release.Image)
	}
	err = Piped(ctx, backup.write, func(in io.Reader) error {
		return a.sessions.Volume(ctx, node, mesh.VolumeRequest{App: app.Name, Volume: mount}, &mesh.Bytes{In: in, Out: io.Discard})
	})
	return backup.substituteAfter(ctx, err, node, cluster.Image{})
}

// substituteAfter returns failure, the result of restoring r. If the backup itself is at fault, it first chooses the
// data for the next attempt.
func (r *restoration) substituteAfter(ctx context.Context, failure error, node cluster.NodeID, image cluster.Image) error {
	if !unrestorable(failure) {
		return failure
	}
	x := r.record()
	last, err := r.fallback(ctx, node, mesh.Assignment{App: x.App, Image: image})
	if last == nil {
		return errors.Join(failure, err)
	}
	r.substitute.Store(last)
	r.Log.Warn("the latest backup cannot be restored; using an earlier one", "app", string(x.App), "err", failure)
	r.Audit(ctx, "restore.fallback", x.App, x.Volume,
		"the backup of volume %s from %s cannot be restored; falling back to %s, the last time that can, without any later changes",
		x.Volume, r.when(), last.when())
	return failure
}

// nodeForRefill returns the node of another volume of the same process type, else the suitable node with the most room.
func (a *Backups) nodeForRefill(st *cluster.State, lost *cluster.Volume, release *cluster.Release) (cluster.NodeID, error) {
	for _, other := range st.ColocatedWith(lost) {
		if other.ID != lost.ID && a.connected(other.Node) {
			return other.Node, nil
		}
	}
	node, err := scheduler.PickNode(st, release.Processes[lost.Process], release.Image.Arch)
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		return "", fmt.Errorf("no node has room for it (%s); add one: paas join create", control.ErrorLine(e))
	}
	return node, err
}

// giveUp ends a lost database's standby, and removes the absent agent whose replica holds a lost volume. Removal
// deletes no data, and stops that replica if the agent ever returns.
func (a *Backups) giveUp(ctx context.Context, lost *cluster.Volume) error {
	for _, phase := range []cluster.PairPhase{cluster.PairEnding, cluster.PairEnded} {
		app, err := a.Store.State().App(lost.App)
		if err == nil && app.Pair != nil && app.Pair.Phase != phase {
			_, err = a.Store.Propose(ctx, command.MovePair{By: control.Platform(), App: app.Name, Version: app.Pair.Version, Phase: phase})
		}
		if err != nil {
			return err
		}
	}
	st := a.Store.State()
	holder := st.HolderOf(lost)
	if holder == nil {
		return nil
	}
	if a.connected(holder.Node) {
		ctx, cancel := context.WithTimeout(ctx, BackupRetry)
		defer cancel()
		return a.Until(ctx, func(st *cluster.State) (bool, error) { return st.HolderOf(lost) == nil, nil })
	}
	if n, err := st.Node(holder.Node); err == nil && n.Server {
		return fmt.Errorf("server %s has the backup and is down; start it, or remove it: paas nodes remove %[1]s --force", n.Name)
	}
	by := control.Platform()
	_, err := a.Store.Propose(ctx,
		command.RemoveNode{By: by, ID: holder.Node, Until: by.At.Add(identity.NodeLife + time.Hour), Force: true})
	return err
}

// AdviceWithoutBackup returns the options for a volume that has no backup.
func AdviceWithoutBackup(app *cluster.App, v *cluster.Volume) string {
	if app.Service != nil && app.Service.Cache {
		return "it is a cache and starts empty"
	}
	return "it is unavailable until its node rejoins; to start empty instead: " + cluster.AcceptLossAdvice(v.App, string(v.Name))
}
