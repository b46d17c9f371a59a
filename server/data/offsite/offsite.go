package offsite

import (
	"context"
	"errors"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/store/command"
)

// scheduleEvery is the interval at which the leader looks for volumes without backups.
const scheduleEvery = 5 * time.Second

// Loop returns the leader's loop that schedules the default backups.
func Loop(p *control.Plane) control.Loop {
	return control.Loop{Name: "default backups", Run: func(ctx context.Context) error {
		var done *cluster.State
		p.Repeat(ctx, scheduleEvery, "", "failed to schedule the backups of a volume", func(ctx context.Context) (failures error) {
			st := p.Store.State()
			if st == done {
				return nil
			}
			for _, v := range unscheduled(st) {
				_, err := p.Store.Propose(ctx, command.KeepArchive{By: control.Platform(), ID: cluster.ArchiveID(identity.NewID()),
					App: v.App, Volume: v.Name, Scheduled: true, Default: true})
				failures = errors.Join(failures, err)
			}
			if failures == nil {
				done = st
			}
			return failures
		})
		return nil
	}}
}

// unscheduled returns the volumes whose backups are to be turned on. Databases get theirs when they are created.
// An existing directory may be a whole share, so only a user turns its backups on.
func unscheduled(st *cluster.State) (all []*cluster.Volume) {
	if !HasBucket(st) || !st.Supports(cluster.LevelBackupDefaults) {
		return nil
	}
	type name struct {
		app    cluster.AppName
		volume cluster.VolumeName
	}
	decided := map[name]bool{}
	for x := range st.Archives() {
		inherited := x.Inherited != nil && x.Inherited.Volume != "" && st.ArchiveOf(x.App, x.Volume) == nil
		if app := st.LookupApp(x.App); app != nil && x.CreatedAt.Before(app.CreatedAt) && st.IsLeftoverArchive(x) {
			inherited = false
		}
		if inherited || x.EndedAt.IsZero() && !x.Undecided { // a recovery creates the archive after it has restored the data
			decided[name{x.App, x.Volume}] = true
		}
	}
	for v := range st.Volumes() {
		if app := DependentApp(st, v); app != nil && app.Service == nil && v.Location.Directory == "" && !decided[name{v.App, v.Name}] {
			all = append(all, v)
		}
	}
	return all
}

// HasBucket reports whether backups are copied to a bucket.
func HasBucket(st *cluster.State) bool {
	return st.BackupSettings() != nil && st.BackupSettings().Bucket != nil
}

// DependentApp returns the app that depends on the data of v. It returns nil if the volume is empty, unused or lost, or
// belongs to a temporary app, a cache or a standby.
func DependentApp(st *cluster.State, v *cluster.Volume) *cluster.App {
	app, err := st.App(v.App)
	if err != nil || app.Destroying || st.Temporary(app) || !v.Written || !v.Attached() || v.Incomplete || v.Destroyed {
		return nil
	}
	if _, err := st.Node(v.Node); err != nil || app.Service != nil && (app.Service.Cache || v.Name != app.Service.Volume()) {
		return nil
	}
	return app
}

// SingleCopy returns the reason why only one node has the data of v; "" if it is copied elsewhere or needs no copy. It
// judges the configuration. Backups that fail have alerts.
func SingleCopy(st *cluster.State, v *cluster.Volume) api.SingleCopy {
	if app := DependentApp(st, v); app == nil || app.Pair != nil {
		return ""
	}
	x := st.ArchiveOf(v.App, v.Name)
	switch {
	case x == nil || x.Undecided:
		return api.NoBackups
	case !x.Scheduled:
		return api.BackupsOff
	case HasBucket(st):
		return ""
	}
	for n := range st.Nodes() {
		if n.Server && n.ID != v.Node {
			return ""
		}
	}
	return api.LocalBackups
}
