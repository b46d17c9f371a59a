package sharing

import (
	"context"
	"slices"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

const (
	// sourceStart is how long the apps wait for a Git source to begin applying its file again, and sourceEnd for it to finish.
	// That apply includes the shared variables, which saves a release.
	sourceStart = 30 * time.Second
	sourceEnd   = 30 * time.Minute
	// retryPause follows an attempt that was refused.
	retryPause = 2 * time.Second
)

// run keeps one worker for each project in which an app has yet to try the shared variables.
func (m *Manager) run(ctx context.Context) error {
	return control.ForEach(control.AsPlatform(ctx), m.Plane, concernsProjects, dueProjects, m.passOn)
}

func concernsProjects(d cluster.Diff) bool {
	for app := range cluster.Versions(d.Apps()) {
		if p := d.New.ProjectOf(app); p != nil && p.Revision != 0 {
			return true
		}
	}
	return d.ProjectsChanged()
}

func dueProjects(st *cluster.State) (names []cluster.ProjectName) {
	for app := range st.Apps() {
		if app.Project == nil || app.Destroying {
			continue
		}
		if p := st.ProjectOf(app); p != nil && p.Due(app) && !slices.Contains(names, p.Name) {
			names = append(names, p.Name)
		}
	}
	return names
}

// passOn releases the apps of a project until ctx ends.
func (m *Manager) passOn(ctx context.Context, name cluster.ProjectName) {
	for warned := false; ctx.Err() == nil; {
		st := m.Store.State()
		p, _ := st.Project(name)
		app := next(st, p, time.Now())
		if app == nil {
			_ = m.AwaitChange(ctx, st, sourceStart) // the loop checks ctx
			_ = wait.Sleep(ctx, 100*time.Millisecond)
			continue
		}
		if err := m.share(ctx, app.Name); err != nil && ctx.Err() == nil {
			if !warned && !cluster.HasCode(err, "plan_stale") {
				m.Log.Warn("failed to pass on shared variables; will retry", "app", string(app.Name), "err", err)
				warned = true
			}
			_ = wait.Sleep(ctx, retryPause)
		}
	}
}

// next returns the app that gets the variables of p now, or nil. An app without a release needs no deployment, so it never
// waits for others.
func next(st *cluster.State, p cluster.Project, now time.Time) *cluster.App {
	members := st.MembersInOrder(p.Name)
	for _, app := range members {
		if p.Due(app) && app.Current == 0 && st.ActiveDeployment(app.Name) == nil {
			return app
		}
	}
	if st.HaltedAt(p) != nil || applying(p, now) {
		return nil
	}
	for _, app := range members {
		x := st.ActiveDeployment(app.Name)
		switch {
		case x != nil && (p.Due(app) || x.Release == app.SharedRelease):
			return nil
		case p.Due(app):
			return app
		}
	}
	return nil
}

// applying reports whether the project's Git source is applying a commit, or is about to.
func applying(p cluster.Project, now time.Time) bool {
	if p.Source == nil || p.Source.Paused || p.Source.Last == nil {
		return false
	}
	last := p.Source.Last
	return last.State == cluster.CommitWaiting && now.Sub(last.At) < sourceStart ||
		last.State == cluster.CommitDeploying && last.Reason == "" && now.Sub(last.At) < sourceEnd
}

func (m *Manager) share(ctx context.Context, name cluster.AppName) error {
	_, err := m.deployer.Change(ctx, name, "a change of shared variables", func(st *cluster.State, app *cluster.App) (command.Command, error) {
		p := st.ProjectOf(app)
		if p == nil || !p.Due(app) {
			return nil, nil
		}
		keys, _ := p.SharedChanges(app.Config)
		set, err := m.Reseal(p.Name.Key(), app.Key(), p.Config, keys)
		return command.ShareConfig{By: m.By(ctx), App: name, Revision: p.Revision, Set: set}, err
	})
	return err
}
