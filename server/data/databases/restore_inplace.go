package databases

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/services"
	"paas/store/command"
)

const (
	notRestored = "nothing was restored"
	// restartWait limits how long a request waits for the replicas that use the restored data.
	restartWait = 5 * time.Minute
)

// backupService adds restores in place to the API of Backups.
type backupService struct {
	*Backups
	databases *Manager
}

func (s backupService) CopyVolume(
	ctx context.Context, app cluster.AppName, name cluster.VolumeName, in api.CopyVolume, send func(api.Progress),
) (*api.DeployResult, error) {
	if !in.InPlace && in.From == "" && !in.Empty {
		return s.Backups.CopyVolume(ctx, app, name, in, send)
	}
	if !in.InPlace || in.Action != api.CopyRestore || in.Name != "" || in.From != "" && !in.To.IsZero() || in.Empty && (in.From != "" || !in.To.IsZero()) {
		return nil, cluster.Invalid("data_backup", notRestored).
			Because("a restore in place takes no new name, and either a time or a volume to copy")
	}
	r := control.NewReport(send)
	begin, err := s.planInPlace(ctx, r, app, name, in)
	if err != nil {
		return nil, control.Explain(err, notRestored, app)
	}
	var text string
	res, err := s.followCopy(ctx, control.NewReport(func(p api.Progress) {
		if p.Kind == api.ProgressDone {
			text = p.Text
		} else {
			r.Send(p)
		}
	}), begin, func() {})
	if err != nil {
		return res, err
	}
	if err := s.awaitRestart(ctx, r, app, name); err != nil {
		return res, cluster.Errorf(cluster.KindRolloutFailed, "data_backup", "the data was restored, but %s is not healthy", app).
			Because("%s", control.FailureText(err)).
			WithHint(fmt.Sprintf("the old data is kept in volume %s; see: paas status -a %s", begin.Name, app))
	}
	r.Done(text, res)
	return res, nil
}

// planInPlace checks a restore in place, and returns the command that begins it.
func (a *Backups) planInPlace(
	ctx context.Context, r *control.Report, name cluster.AppName, volume cluster.VolumeName, in api.CopyVolume,
) (begin command.BeginCopy, err error) {
	st, app, err := a.FindApp(ctx, name)
	if err != nil {
		return begin, err
	}
	old, err := st.Volume(name, volume)
	if err != nil {
		return begin, err
	}
	if app.Service != nil && (volume != app.Service.Volume() || app.Current == 0) {
		return begin, cluster.Conflict("service", notRestored).Because("database %s does not run on volume %s", name, volume).
			WithHint(fmt.Sprintf("see: paas databases info %s", name))
	}
	begin = command.BeginCopy{App: name, Name: st.KeptName(app, volume),
		Copy: cluster.VolumeCopy{Kind: cluster.CopyRestore, From: volume, InPlaceOf: old.ID}}
	if in.Empty {
		begin.Copy.Kind, err = cluster.CopyEmpty, checkResettable(app)
	}
	if err := cmp.Or(err, command.CheckLevel(st, begin)); err != nil {
		return begin, err
	}
	if begin.Node, err = a.nodeInPlace(st, app, old, in.Node); err != nil {
		return begin, err
	}
	if in.Empty {
		err = a.Authorize(command.BeginCopy{By: a.By(ctx), App: name, Copy: begin.Copy})
	} else if in.From == "" {
		err = a.chooseInPlace(ctx, r, app, &begin.Copy, in.To)
	} else if err = a.Authorize(command.BeginCopy{By: a.By(ctx), App: name, Copy: cluster.VolumeCopy{From: in.From}}); err == nil {
		begin.Copy.Kind = cluster.CopyClone
		begin.Copy.Source, err = sourceInPlace(st, app, old, in.From)
	}
	if err := cmp.Or(err, a.absentNode(st, begin.Node, st.VolumeByID(name, begin.Copy.Source))); err != nil {
		return begin, err
	}
	// Without a log, this would make the damaged data the latest backup, which a second attempt would restore.
	if _, recipe, err := serviceIn(st, name); err == nil && recipe.Has(services.Log) {
		a.SaveLast(ctx, name)
	}
	return begin, nil
}

// checkResettable returns an error unless app is a database that can start without data. The primary of a pair takes
// an empty volume for lost data.
func checkResettable(app *cluster.App) error {
	if app.Pair != nil {
		return cluster.Conflict("standby", "database %s was not reset", app.Name).Because("it has a standby").
			WithHint(fmt.Sprintf("remove the standby until the import is done: paas databases standby %s off", app.Name))
	}
	return app.IsService()
}

// nodeInPlace returns the node for the restored data: the requested one, or else the volume's unless that was removed.
func (a *Backups) nodeInPlace(st *cluster.State, app *cluster.App, old *cluster.Volume, asked string) (cluster.NodeID, error) {
	n, removed := st.Node(old.Node)
	if removed == nil && !a.connected(n.ID) {
		return "", cluster.Conflict("volume_node", notRestored).Because("node %s is not connected, and may still use the data", n.Name).
			WithHint(fmt.Sprintf("start that node, or remove it: paas nodes remove %s --force", n.ID))
	}
	if asked == "" && removed == nil {
		return n.ID, nil
	}
	if asked == "" {
		release, _ := st.Release(app.Name, app.Current) // without one, any node will do
		return a.nodeForRefill(st, old, cmp.Or(release, &cluster.Release{}))
	}
	node, err := control.NodeNamed(st, asked)
	if err != nil || node == old.Node {
		return node, err
	}
	for _, other := range st.ColocatedWith(old) {
		if other.ID != old.ID && other.Node != node && a.connected(other.Node) {
			return "", cluster.Conflict("volume_node", notRestored).
				Because("volume %s must be on the same node as volume %s", old.Name, other.Name).WithHint("omit --node")
		}
	}
	return node, roomForMove(st, node, old)
}

// chooseInPlace sets the backup that c restores.
func (a *Backups) chooseInPlace(ctx context.Context, r *control.Report, app *cluster.App, c *cluster.VolumeCopy, to time.Time) error {
	volume := c.From
	if app.Service != nil {
		volume = ""
	}
	k, err := a.archiveAt(ctx, app.Name, volume, to)
	if err != nil {
		return err
	}
	if was := k.record().Service; was != nil {
		both, _ := app.Service.WithExtensions(was.Extensions...) // stored names are valid
		if was.Volume() != app.Service.Volume() || len(both.Extensions) > len(app.Service.Extensions) {
			return cluster.Conflict("service", notRestored).Because("the backup is of an earlier %s with another version or more extensions", was.Kind).
				WithHint(fmt.Sprintf("restore it to a new database: paas databases restore %s NEW", app.Name))
		}
	}
	a.warnOfLoss(ctx, r, k, to)
	if _, logs := k.schedule(); logs { // without a log, this would back up the data that is to be replaced, and restore that
		if err := k.catchUp(ctx, to); err != nil {
			r.Warn("the latest changes of " + string(app.Name) + " are not backed up: " + control.FailureText(err))
		}
	}
	backup, err := k.choose(to)
	if err == nil {
		c.Archive, c.Moment = k.id, backup.moment
	}
	return err
}

// sourceInPlace returns the volume whose files replace those of old.
func sourceInPlace(st *cluster.State, app *cluster.App, old *cluster.Volume, name cluster.VolumeName) (cluster.VolumeID, error) {
	v, err := st.Volume(app.Name, name)
	if err != nil {
		return "", err
	}
	refused := cluster.Conflict("volume_used", notRestored).WithHint("choose another volume: paas volumes -a " + string(app.Name))
	kept := func(as *cluster.App) bool { return as.IsKeptName(name, old.Name) }
	switch {
	case v.ID == old.ID || !v.Written:
		return "", refused.Because("volume %s is empty, or is the one to replace", name)
	case app.Service == nil || kept(app) || kept(&cluster.App{}):
		return v.ID, nil
	case kept(&cluster.App{Pair: &cluster.Pair{}}):
		return "", refused.Because("volume %s is of a database with a standby", name).
			WithHint(fmt.Sprintf("add one first: paas databases standby %s on", app.Name))
	}
	return "", refused.Because("volume %s does not have the earlier data of the primary", name)
}

// loadInPlace restores the backup of a database into target, with the image that the database runs.
func (r *restoration) loadInPlace(ctx context.Context, progress *control.Report, target *cluster.Volume) error {
	st := r.Store.State()
	app, recipe, err := serviceIn(st, target.App)
	if err != nil {
		return err
	}
	release, err := st.Release(app.Name, app.Current)
	if err != nil {
		return err
	}
	node, err := st.Node(target.Node)
	if err != nil {
		return err
	}
	image, _ := release.ImageFor(node.Arch) // the node reports an image that it cannot run
	mounted := *target
	mounted.Path = recipe.Path
	return r.fill(ctx, progress, &mounted, image)
}

// awaitRestart waits until the replicas that use a restored volume are healthy, and until apps can log in to a database.
func (s backupService) awaitRestart(ctx context.Context, r *control.Report, name cluster.AppName, volume cluster.VolumeName) error {
	if s.warnOfLostNeighbors(r, name, volume) {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, restartWait, fmt.Errorf("it has not started within %s", restartWait))
	defer cancel()
	r.Step("Starting %s with the restored data", name)
	if err := s.Until(ctx, func(st *cluster.State) (bool, error) { return usersAreHealthy(st, name, volume) }); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	st := s.Store.State()
	if app, err := st.App(name); err != nil || app.Service == nil || app.Stops(app.Service.Process()) {
		return err
	}
	return cmp.Or(s.databases.applyLoginsWhenUp(ctx, name), s.databases.addLinkedDatabases(ctx, name))
}

// addLinkedDatabases creates the additional databases of links after a restore in place, whose backup may predate them.
// It does so once for each container, until the restored data has had a restore test.
func (s *Manager) addLinkedDatabases(ctx context.Context, name cluster.AppName) error {
	care, st := s.stateOf(name), s.Store.State()
	care.mu.Lock()
	defer care.mu.Unlock()
	app, _, err := serviceIn(st, name)
	if err != nil {
		return err
	}
	primary := st.Member(name, app.Service.Process())
	if primary == nil || primary.ID == care.completed {
		return nil
	}
	if x := st.ArchiveOf(name, app.Service.Volume()); x != nil && x.Rehearsal == nil && st.ArchiveBefore(x) != nil && app.Upgrade == nil {
		var linked []string
		for from := range st.Apps() {
			l, _ := from.LinkTo(name)
			linked = append(linked, l.Databases...)
		}
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		if err := (linkService{s.Deployer, s.scripts}).addDatabases(ctx, name, linked); err != nil {
			return err
		}
	}
	care.completed = primary.ID
	return nil
}

// usersAreHealthy reports whether each process type that should run with a volume does. It fails if one keeps crashing.
func usersAreHealthy(st *cluster.State, name cluster.AppName, volume cluster.VolumeName) (bool, error) {
	v, err := st.Volume(name, volume)
	if err != nil {
		return false, err
	}
	for _, a := range v.Attachments() {
		app, err := st.App(v.AppOf(a))
		if err != nil || app.Current == 0 || app.Quantity(a.Process) == 0 {
			continue
		}
		switch x := st.Member(app.Name, a.Process); {
		case x == nil && slices.ContainsFunc(slices.Collect(st.ReplicasOf(app.Name)), (*cluster.Allocation).Finished):
		case x == nil:
			return false, nil
		case x.Observed.State == cluster.AllocationHealthy:
		case x.Observed.Restarts >= cluster.ServiceFirstRestarts:
			return false, fmt.Errorf("%s %s", x.Instance(), x.Observed.Reason)
		default:
			return false, nil
		}
	}
	return true, nil
}
