package command

import (
	"cmp"
	"fmt"
	"maps"

	"paas/cluster"
)

// Fix is what a retry changes in the release that failed.
type Fix struct {
	Type     cluster.ProcessType
	Settings cluster.ManualSettings
	Set      map[string]cluster.Secret
	Unset    []string
}

// change applies f, which may be nil, to next. Before the first success, it also applies the settings that were made since
// the failure.
func (f *Fix) change(st *cluster.State, app *cluster.App, next *cluster.Release) error {
	next.Processes = cluster.CloneConfig(next.Processes)
	for t, m := range app.Manual { // each type once: order does not matter
		if p, exists := next.Processes[t]; exists && app.Current == 0 && (p.Port != 0 || m.Check == nil) {
			next.Processes[t] = next.Adjusted(t, m.Except(next.Declared(t)))
		}
	}
	if f == nil {
		return nil
	}
	if f.Settings != (cluster.ManualSettings{}) {
		if err := cmp.Or(app.NoService("the release was not retried"), checkType(app.Name, next, f.Type)); err != nil {
			return err
		}
		next.Processes[f.Type] = next.Adjusted(f.Type, f.Settings)
		next.Description += " with " + AdjustProcess{Type: f.Type, Settings: f.Settings}.describe(st)
	}
	if len(f.Set)+len(f.Unset) > 0 {
		failed := *app
		failed.Config = next.Config
		if err := (ChangeConfig{Set: f.Set, Unset: f.Unset}).check(&failed); err != nil {
			return err
		}
		next.Config = cluster.CloneConfig(next.Config)
		maps.Copy(next.Config, f.Set)
		for _, key := range f.Unset {
			delete(next.Config, key)
		}
	}
	return cluster.ValidateProcesses(next.Processes)
}

// record audits the variables of f, which may be nil, and keeps its settings for an app that has no release yet.
func (f *Fix) record(by By, d *cluster.Draft, app *cluster.App, old map[string]cluster.Secret) {
	if f == nil {
		return
	}
	if len(f.Set)+len(f.Unset) > 0 {
		ChangeConfig{By: by, App: app.Name, Set: f.Set, Unset: f.Unset}.audit(d, old)
	}
	if before := app.Manual[f.Type]; app.Current == 0 && f.Settings != (cluster.ManualSettings{}) {
		app.Manual = cluster.CloneConfig(app.Manual)
		app.Manual[f.Type] = before.Merge(f.Settings)
	}
}

// firstReleaseFailed reports whether a new database should retry the app's latest release. A project has its own order of
// links and releases.
func firstReleaseFailed(s *cluster.State, app *cluster.App) (failed bool) {
	for x := range s.Deployments(app.Name) {
		failed = x.Release == app.Latest && x.State == cluster.DeploymentFailed
	}
	return failed && app.Current == 0 && app.Project == nil && s.Supports(cluster.LevelBuildSettings)
}

// AdoptPort gives the web process of an app's first deployment the port on which it listens, and replaces its replicas.
// The release can still change, because it has never served. Later releases keep the port as a manual setting.
type AdoptPort struct {
	By
	Deployment cluster.DeploymentID
	Port       int
}

func (c AdoptPort) apply(d *cluster.Draft) (Outcome, error) {
	x, err := d.State().Deployment(c.Deployment)
	if err != nil {
		return Outcome{}, err
	}
	app, err := liveApp(d, x.App)
	if err != nil || app.Current != 0 || x.State != cluster.DeploymentRolling {
		return Outcome{}, cmp.Or(err, errUnchanged)
	}
	found, err := d.State().Release(x.App, x.Release)
	if err != nil || found.Processes[cluster.ProcessWeb].Port == c.Port {
		return Outcome{}, cmp.Or(err, errUnchanged)
	}
	r, web := *found, found.Processes[cluster.ProcessWeb]
	r.Processes = cluster.CloneConfig(r.Processes)
	r.Processes[cluster.ProcessWeb] = web.With(cluster.ManualSettings{Port: c.Port})
	app.Generation = cluster.CloneConfig(app.Generation)
	app.Generation[cluster.ProcessWeb]++
	d.PutRelease(r)
	d.PutApp(app)
	c.event(d, cluster.Event{Action: "process.adjusted", App: x.App, Target: string(cluster.ProcessWeb),
		Text: fmt.Sprintf("web listens on port %d instead of %d, so it now gets its requests there", c.Port, web.Port)})
	return Outcome{}, cluster.ValidateProcesses(r.Processes)
}
