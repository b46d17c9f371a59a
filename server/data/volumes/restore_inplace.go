package volumes

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/backups"
	"paas/server/data/nodeio"
	"paas/services"
	"paas/store/command"
)

// restartWait limits how long a request waits for the replicas that use restored or moved data.
const restartWait = 5 * time.Minute

// restoreInPlace replaces the data of a volume or a database, keeps the old data, and waits for the replicas that use it.
func (m *Manager) restoreInPlace(
	ctx context.Context, app cluster.AppName, name cluster.VolumeName, in api.CopyVolume, send func(api.Progress),
) (*api.DeployResult, error) {
	if !in.InPlace || in.Action != api.CopyRestore || in.Name != "" || in.From != "" && !in.To.IsZero() || in.Empty && (in.From != "" || !in.To.IsZero()) {
		return nil, cluster.Invalid("data_backup", backups.NotRestored).
			Because("a restore in place takes no new name, and either a time or a volume to copy")
	}
	r := control.NewReport(send)
	begin, err := m.planInPlace(ctx, r, app, name, in)
	if err != nil {
		return nil, control.Explain(err, backups.NotRestored, app)
	}
	owner := m.track(app)
	return m.followCopyThen(ctx, r, begin, func() error { return m.awaitRestored(ctx, r, owner, name, begin.Name) })
}

// awaitRestored is awaitRestart with an error that names the volume with the old data.
func (m *Manager) awaitRestored(ctx context.Context, r *control.Report, owner trackedApp, name, kept cluster.VolumeName) error {
	if err := m.awaitRestart(ctx, r, owner, name); err != nil {
		st := m.Store.State()
		app := owner.nameIn(st)
		return cluster.Errorf(cluster.KindRolloutFailed, "data_backup", "the data was restored, but %s is not healthy", app).
			Because("%s", control.FailureText(err)).
			WithFixes(cluster.Details("", "paas status -a %s", app), m.oldData(st, app, name, kept))
	}
	return nil
}

// planInPlace checks a restore in place, and returns the command that begins it.
func (m *Manager) planInPlace(
	ctx context.Context, r *control.Report, name cluster.AppName, volume cluster.VolumeName, in api.CopyVolume,
) (begin command.BeginCopy, err error) {
	st, app, err := m.FindApp(ctx, name)
	if err != nil {
		return begin, err
	}
	old, err := st.Volume(name, volume)
	if err != nil {
		return begin, err
	}
	if app.Service != nil && (volume != app.Service.Volume() || app.Current == 0) {
		return begin, cluster.Conflict("service", backups.NotRestored).Because("database %s does not run on volume %s", name, volume).
			WithDetails("", "paas databases info %s", name)
	}
	begin = command.BeginCopy{App: name, Name: st.KeptName(app, volume), Disk: in.Disk,
		Copy: cluster.VolumeCopy{Kind: cluster.CopyRestore, From: volume, InPlaceOf: old.ID}}
	if in.Empty {
		begin.Copy.Kind, err = cluster.CopyEmpty, checkResettable(app)
	}
	if err != nil {
		return begin, err
	}
	if err := old.NoDirectory(backups.NotRestored); err != nil {
		return begin, err
	}
	if err := command.CheckLevel(st, begin); err != nil {
		return begin, err
	}
	if begin.Node, err = m.nodeInPlace(st, app, old, in.Node); err != nil {
		return begin, err
	}
	if in.Empty {
		err = m.Authorize(command.BeginCopy{By: m.By(ctx), App: name, Copy: begin.Copy})
	} else if in.From == "" {
		err = m.backups.ChooseInPlace(ctx, r, app, &begin.Copy, in.To)
	} else if err = m.Authorize(command.BeginCopy{By: m.By(ctx), App: name, Copy: cluster.VolumeCopy{From: in.From}}); err == nil {
		begin.Copy.Kind = cluster.CopyClone
		begin.Copy.Source, err = sourceInPlace(st, app, old, in.From)
	}
	if err != nil {
		return begin, err
	}
	if err := m.CheckConnected(st, begin.Node, st.VolumeByID(name, begin.Copy.Source)); err != nil {
		return begin, err
	}
	if err := m.checkSpace(ctx, st, &begin, st.VolumeByID(name, begin.Copy.Source)); err != nil {
		return begin, err
	}
	// Without a log, this would make the damaged data the latest backup, which a second attempt would restore.
	if _, recipe, err := nodeio.ServiceIn(st, name); err == nil && recipe.Has(services.Log) {
		m.backups.SaveLast(ctx, name)
	}
	return begin, nil
}

// checkResettable returns an error unless app is a database that can start without data. The primary of a pair takes
// an empty volume for lost data.
func checkResettable(app *cluster.App) error {
	if app.Pair != nil {
		return cluster.Conflict("standby", "database %s was not reset", app.Name).Because("it has a standby").
			WithFix("remove the standby until the import is done", "paas databases standby %s off", app.Name)
	}
	return app.IsService()
}

// nodeInPlace returns the node for the restored data: the requested one, or else the volume's unless that was removed.
func (m *Manager) nodeInPlace(st *cluster.State, app *cluster.App, old *cluster.Volume, asked string) (cluster.NodeID, error) {
	n, removed := st.Node(old.Node)
	if removed == nil && !m.nodes.Connected(n.ID) {
		return "", cluster.Conflict("volume_node", backups.NotRestored).Because("node %s is not connected, and may still use the data", n.Name).
			WithFix("start that node, or remove it", "paas nodes remove %s --force", n.ID)
	}
	if asked == "" && removed == nil {
		return n.ID, nil
	}
	if asked == "" {
		release, _ := st.Release(app.Name, app.Current) // without one, any node will do
		return m.nodeForRefill(st, old, cmp.Or(release, &cluster.Release{}))
	}
	node, err := control.NodeNamed(st, asked)
	if err != nil || node == old.Node {
		return node, err
	}
	for _, other := range st.ColocatedWith(old) {
		if other.ID != old.ID && other.Node != node && m.nodes.Connected(other.Node) {
			return "", cluster.Conflict("volume_node", backups.NotRestored).
				Because("volume %s must be on the same node as volume %s", old.Name, other.Name).WithoutFlag("node")
		}
	}
	return node, roomForMove(st, node, old)
}

// sourceInPlace returns the volume whose files replace those of old.
func sourceInPlace(st *cluster.State, app *cluster.App, old *cluster.Volume, name cluster.VolumeName) (cluster.VolumeID, error) {
	v, err := st.Volume(app.Name, name)
	if err != nil {
		return "", err
	}
	refused := cluster.Conflict("volume_used", backups.NotRestored).WithFix("choose another volume", "paas volumes -a %s", app.Name)
	kept := func(as *cluster.App) bool { return as.IsKeptName(name, old.Name) }
	switch {
	case v.ID == old.ID || !v.Written:
		return "", refused.Because("volume %s is empty, or is the one to replace", name)
	case app.Service == nil || kept(app) || kept(&cluster.App{}):
		return v.ID, nil
	case kept(&cluster.App{Pair: &cluster.Pair{}}):
		return "", refused.Because("volume %s is of a database with a standby", name).
			WithFix("add one first", "paas databases standby %s on", app.Name)
	}
	return "", refused.Because("volume %s does not have the earlier data of the primary", name)
}

// awaitRestart waits until the replicas that use a restored volume are healthy, and until apps can log in to a database.
func (m *Manager) awaitRestart(ctx context.Context, r *control.Report, owner trackedApp, volume cluster.VolumeName) error {
	name := owner.nameIn(m.Store.State())
	if m.warnOfLostNeighbors(r, name, volume) {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, restartWait, fmt.Errorf("it has not started within %s", restartWait))
	defer cancel()
	m.reportStart(r, name, volume, "restored")
	if err := m.Until(ctx, func(st *cluster.State) (bool, error) { return UsersAreHealthy(st, owner.nameIn(st), volume) }); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return m.reopen(ctx, owner.nameIn(m.Store.State()))
}

// oldData tells what has become of the data that was replaced in the volume name. It has a command if that can be undone.
func (m *Manager) oldData(st *cluster.State, app cluster.AppName, name, kept cluster.VolumeName) cluster.Fix {
	if v, err := st.Volume(app, kept); err == nil && v.Node != "" {
		if _, removed := st.Node(v.Node); removed != nil {
			return cluster.Fix{Text: fmt.Sprintf("its old data remains on the disk of the removed node, as volume %s", kept)}
		}
		if m.reports.Missing(st, v) {
			return cluster.Fix{Text: fmt.Sprintf("its old data, now volume %s, is still missing on %s", kept, control.NodeName(st, v.Node))}
		}
	}
	text := fmt.Sprintf("its old data is kept in volume %s; to bring it back", kept)
	if owner := st.LookupApp(app); owner != nil && owner.Service != nil {
		return cluster.NewFix(text, "paas databases restore %s --in-place --from %s", app, kept)
	}
	return cluster.NewFix(text, "paas volumes restore %s --in-place --from %s -a %s", name, kept, app)
}

// reopen returns when apps can log in to a database that should run. It does nothing for other apps.
func (m *Manager) reopen(ctx context.Context, name cluster.AppName) error {
	if app, err := m.Store.State().App(name); err != nil || app.Service == nil || app.Stops(app.Service.Process()) {
		return err
	}
	return m.databases.Reopen(ctx, name)
}

// warnOfLostNeighbors reports whether a process type with a restored volume cannot start, because another of its volumes
// is lost. It names the command that restores each of those.
func (m *Manager) warnOfLostNeighbors(r *control.Report, app cluster.AppName, name cluster.VolumeName) (found bool) {
	st := m.Store.State()
	v, err := st.Volume(app, name)
	if err != nil {
		return false
	}
	for _, other := range st.ColocatedWith(v)[1:] {
		if other.Node != "" && other.Node != v.Node || m.reports.Missing(st, other) {
			found = true
			r.WarnWithFix(cluster.NewFix(fmt.Sprintf("%s cannot start until volume %s is restored too", other.FirstAttachment(), other.Name),
				"paas volumes restore %s --in-place -a %s", other.Name, other.App))
		}
	}
	return found
}
