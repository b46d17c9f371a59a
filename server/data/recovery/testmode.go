package recovery

import (
	"maps"
	"slices"
	"time"

	"paas/cluster"
)

// asRestoreTest returns a restored state that can run next to its original. It writes nothing to the bucket, and nothing in it
// starts without a user, except the processes that serve a port, and the databases.
func asRestoreTest(st *cluster.State, now time.Time) *cluster.State {
	d, settings := st.Draft(st.Index()+1), *st.BackupSettings()
	settings.Test = true
	d.PutBackupSettings(&settings)
	for found := range st.Apps() {
		app := *found
		app.Source, app.Reviews, app.Updates = nil, nil, nil
		if app.Service == nil {
			app.Stopped = backgroundTypes(st, found)
			dropInterruptedWork(d, &app, now)
		}
		d.PutApp(app)
	}
	for t := range st.Tasks() {
		d.RemoveTask(t.ID)
	}
	for found := range st.Projects() {
		p := *found
		p.Source, p.Reviews = nil, nil
		d.PutProject(p)
	}
	for x := range st.Drains() {
		d.RemoveDrain(x.Name)
	}
	for t := range st.AlertTargets() {
		d.RemoveAlertTarget(t.Name)
	}
	d.PutDNSAccount(nil)
	d.Event(now, cluster.Event{Actor: "paas", Action: "restore.test", Text: "this cluster is a restore test: its jobs and workers are " +
		"stopped, and it has no Git sources, image updates, drains, notification channels or DNS account"})
	return d.State()
}

// dropInterruptedWork keeps the operations that were in progress from starting a process or a release command of app.
func dropInterruptedWork(d *cluster.Draft, app *cluster.App, now time.Time) {
	st := d.State()
	if app.DataRollback.Active() {
		app.DataRollback = new(*app.DataRollback)
		app.DataRollback.Resumes = nil
	}
	for found := range st.VolumesOf(app.Name) {
		if v := *found; v.Resuming() {
			v.ClearResumes()
			d.PutVolume(v)
		}
	}
	if found := st.ActiveDeployment(app.Name); found != nil && found.State == cluster.DeploymentReleasing && found.CommandAt.IsZero() {
		x := *found
		x.CommandAt = now // no leader runs a command that has begun
		d.PutDeployment(x)
	}
}

// backgroundTypes returns the app's process types that are stopped, jobs, or without a port, sorted.
func backgroundTypes(st *cluster.State, app *cluster.App) []cluster.ProcessType {
	stopped, versions := map[cluster.ProcessType]bool{}, []cluster.ReleaseVersion{app.Current}
	for _, t := range app.Stopped {
		stopped[t] = true
	}
	if x := st.ActiveDeployment(app.Name); x != nil {
		versions = append(versions, x.Release)
	}
	for _, version := range versions {
		if r, err := st.Release(app.Name, version); err == nil {
			for t, p := range r.Processes {
				if t != cluster.ProcessRelease && t != cluster.ProcessWeb && (p.Job != nil || p.Port == 0) {
					stopped[t] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(stopped))
}
