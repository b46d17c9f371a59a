package datarollback

import (
	"context"
	"reflect"
	"slices"
	"time"

	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// backupTime limits the backups before a migration service.
const backupTime = 15 * time.Minute

// imageBackupTime limits the backups before a user's deployment of another image, which may be urgent.
const imageBackupTime = 3 * time.Minute

func recordsPoints(st *cluster.State, app *cluster.App) bool {
	return !st.Temporary(app) && st.Supports(cluster.LevelOrigins)
}

// RestorePoint returns the present points of an app's databases, and those of the volumes in saved that were backed up
// since a time. It returns nil if none of them has data of the app.
func (m *Manager) RestorePoint(ctx context.Context, app *cluster.App, saved []*cluster.Volume, since time.Time) *cluster.RestorePoint {
	st := m.Store.State()
	if !recordsPoints(st, app) {
		return nil
	}
	point := &cluster.RestorePoint{At: time.Now().UTC(), Data: m.Mark(ctx, app.Name)}
	own, matters := volumesOf(st, app), len(m.usedDatabases(st, app)) > 0
	for _, v := range saved {
		p := m.config.Backups.MarkBackup(ctx, v, since)
		switch i := slices.IndexFunc(point.Data, p.SameData); {
		case p.Moment.IsZero():
		case p.Files != "":
			point.Data, matters = append(point.Data, p), matters || hasVolume(own, v)
		case i >= 0 && point.Data[i].Moment.IsZero(): // its log is not being saved
			point.Data[i], point.At = p, cluster.Earlier(point.At, p.Moment)
		}
	}
	if !matters {
		return nil
	}
	return point
}

// usedDatabases returns the databases that the current release refers to, except caches. In doubt, it returns all.
func (m *Manager) usedDatabases(st *cluster.State, app *cluster.App) []*cluster.App {
	var used map[cluster.AppName]bool
	refs, err := datarefs.NewResolver(m.Plane, st, app)
	if current, missing := st.Release(app.Name, app.Current); err == nil && missing == nil {
		used, err = refs.Used(current)
	}
	return slices.DeleteFunc(linkedDatabases(st, app), func(db *cluster.App) bool {
		return db.Service.Cache || err == nil && !used[db.Name]
	})
}

// MarkMigration records a restore point for a service that is about to run new code once. It first backs up the data
// that has scheduled backups, but no log. A backup that fails causes only a warning.
func (m *Manager) MarkMigration(ctx context.Context, r *control.Report, name cluster.AppName) error {
	st, app, err := m.FindApp(ctx, name)
	if err != nil || !recordsPoints(st, app) {
		return err
	}
	x := unmarkedDeployment(st, app)
	if x == nil {
		return command.CheckReleaseCommand(st, name)
	}
	ctx = control.AsPlatform(ctx)
	began := time.Now()
	volumes := m.backUp(ctx, r, app, backupTime)
	if point := m.RestorePoint(ctx, app, volumes, began); point != nil {
		_, err = m.Store.Propose(ctx, command.RecordRestorePoint{By: control.Platform(), Deployment: x.ID, Point: *point})
	}
	return err
}

// MarkNewImage returns the restore point for a release that gives an app another prebuilt image, which may migrate its
// volumes when it starts. It covers only volumes with scheduled backups, because a first backup could take hours and fill
// the disks of the servers. A backup that fails causes only a warning.
func (m *Manager) MarkNewImage(ctx context.Context, r *control.Report, p *releaseplan.Plan) (*cluster.RestorePoint, error) {
	st := m.Store.State()
	app := st.LookupApp(p.Command.App)
	if app == nil || !recordsPoints(st, app) ||
		!slices.ContainsFunc(volumesOf(st, app), func(v *cluster.Volume) bool { return scheduledArchive(st, v) != nil }) ||
		!bringsUnmarkedImage(st, app, p) {
		return nil, nil
	}
	ctx, began := control.AsPlatform(ctx), time.Now()
	point := m.RestorePoint(ctx, app, m.backUp(ctx, r, app, imageBackupTime), began)
	if point != nil && app.Project != nil {
		for _, other := range st.MembersInOrder(app.Project.Name) {
			if x := recentDeploymentOf(st, other, p.Command.Image, began); x != nil && other != app {
				preferEarlier(point, x)
			}
		}
	}
	return point, context.Cause(ctx)
}

// recentDeploymentOf returns the deployment that has given an app an image within an hour, if it has a restore point. That
// image may have migrated the data that the app shares with other services.
func recentDeploymentOf(st *cluster.State, app *cluster.App, image cluster.Image, now time.Time) *cluster.Deployment {
	for x := range st.Deployments(app.Name) {
		r, err := st.Release(app.Name, x.Release)
		if err == nil && r.Image.Digest == image.Digest && now.Sub(x.DataAt) < time.Hour && !x.SwapsData &&
			(x.Release == app.Current || !x.State.Ended()) {
			return x
		}
	}
	return nil
}

// preferEarlier replaces the parts of point of which x has an earlier one.
func preferEarlier(point *cluster.RestorePoint, x *cluster.Deployment) {
	for _, p := range x.Data {
		if i := slices.IndexFunc(point.Data, p.SameData); i >= 0 && !p.Moment.IsZero() && p.Moment.Before(point.Data[i].Moment) {
			point.Data[i], point.At = p, cluster.Earlier(point.At, x.DataAt)
		}
	}
}

// bringsUnmarkedImage reports whether a plan deploys another prebuilt image, without the earlier point of a migration service.
func bringsUnmarkedImage(st *cluster.State, app *cluster.App, p *releaseplan.Plan) bool {
	current, err := st.Release(app.Name, app.Current)
	uploaded := p.Command.Origin != nil && p.Command.Origin.Method == builder.MethodArchive
	if err != nil || p.Command.Prebuilt == "" && !uploaded || p.Command.Image.Digest == current.Image.Digest || st.RunsOnce(app) {
		return false
	}
	after, err := releaseplan.Simulate(st, append(slices.Clone(p.Before), *p.Command)...)
	if err != nil {
		return false // the commit reports it
	}
	x := after.ActiveDeployment(app.Name)
	return x != nil && x.DataAt.IsZero()
}

func scheduledArchive(st *cluster.State, v *cluster.Volume) *cluster.Archive {
	if x := st.ArchiveOf(v.App, v.Name); x != nil && x.Scheduled {
		return x
	}
	return nil
}

// backUp returns the volumes with the data of an app that has no log, and backs up those with scheduled backups.
func (m *Manager) backUp(ctx context.Context, r *control.Report, app *cluster.App, limit time.Duration) []*cluster.Volume {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	st := m.Store.State()
	volumes := volumesOf(st, app)
	for _, db := range m.usedDatabases(st, app) {
		if v, err := st.Volume(db.Name, db.Service.Volume()); err == nil && !hasLog(db) {
			volumes = append(volumes, v)
		}
	}
	for _, v := range volumes {
		if x := scheduledArchive(m.Store.State(), v); x != nil {
			r.Step("Backing up volume %s of %s", v.Name, v.App)
			if err := m.config.Backups.SaveRestorePoint(ctx, r, x.ID); err != nil {
				r.Warn("the backup failed, so a rollback cannot return to this moment: " + control.FailureText(err))
			}
		}
	}
	return volumes
}

// unmarkedDeployment returns the deployment of a migration service whose next run needs a point, or nil. A repetition of
// code that has succeeded needs none, and a retry keeps the point from before the failure.
func unmarkedDeployment(st *cluster.State, app *cluster.App) (found *cluster.Deployment) {
	for x := range st.Deployments(app.Name) {
		if x.Release == app.Current {
			found = x
		}
	}
	current, err := st.Release(app.Name, app.Current)
	if err != nil || found == nil || current.Declaration == nil {
		return nil
	}
	t, marked := current.Declaration.Type(), false
	for _, run := range app.Jobs[t].Results {
		r, err := st.Release(app.Name, run.Release)
		if run.InEffect() {
			marked = err == nil && r.Image.Digest == current.Image.Digest && reflect.DeepEqual(r.Files, current.Files) &&
				slices.Equal(r.Processes[t].Command, current.Processes[t].Command)
		} else if run.Release == app.Current && !found.DataAt.IsZero() {
			marked = !run.Undone
		}
	}
	if marked {
		return nil
	}
	return found
}

// planRuns finds the runs of migration services that the rollback takes back, so that the next apply repeats them.
func (p *plan) planRuns() error {
	p.begin.Runs = slices.Clone(p.change.Runs)
	if p.app.Project == nil {
		return nil
	}
	for _, job := range p.st.MembersInOrder(p.app.Project.Name) {
		if !p.st.RunsOnce(job) || !p.sharesData(job) {
			continue
		}
		ref := cluster.ProcessRef{App: job.Identity(), Type: cluster.ProcessMain}
		if len(p.st.ActiveRuns(job.Name, ref.Type)) > 0 {
			return refused().Because("service %s is running", job.Project.Service).
				WithDetails("wait for it, or stop it", "paas jobs runs -a %s", job.Name)
		}
		for _, run := range job.Jobs[ref.Type].Results {
			if run.InEffect() && !run.RecordedAt.Before(p.change.at()) {
				p.begin.Runs = append(p.begin.Runs, cluster.RunRef{Job: ref, ID: run.ID})
				p.warn("the changes of service %s since then are undone too", job.Project.Service)
			}
		}
	}
	return nil
}

// sharesData reports whether a migration service has a point of data that is rolled back.
func (p *plan) sharesData(job *cluster.App) bool {
	swapped := func(point cluster.DataPoint) bool { return slices.ContainsFunc(p.begin.Points, point.SameData) }
	for x := range p.st.Deployments(job.Name) {
		if !x.DataAt.IsZero() && slices.ContainsFunc(x.Data, swapped) {
			return true
		}
	}
	return false
}

func (p *plan) undoesRunOf(name cluster.AppName) bool {
	id := p.st.LookupApp(name).Identity()
	return slices.ContainsFunc(p.begin.Runs, func(run cluster.RunRef) bool { return run.Job.App == id })
}
