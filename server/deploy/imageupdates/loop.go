package imageupdates

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/control/appcache"
	"paas/store/command"
)

const (
	// maxWorkers limits the checks and updates in progress, because backups and pulls compete with the apps.
	maxWorkers = 3
	// maxDuration is the age above which an update makes no release. It may come from a restored backup of the state.
	maxDuration = 4 * time.Hour
	// failurePause follows a step that could not be recorded, and separates the attempts at a backup.
	failurePause = 5 * time.Second
)

// work is the next step for an app. The apps of a project share their unit, so that only one of them is updated at a time.
type work struct {
	app  cluster.AppName
	unit string
	at   time.Time
}

func workOf(st *cluster.State, app *cluster.App) (w work, ok bool) {
	if app.Updates == nil {
		return w, false
	}
	w.app, w.unit = app.Name, "app "+string(app.Identity())
	if app.Project != nil {
		w.unit = "project " + string(app.Project.Name)
	}
	w.at, ok = dueAt(st, app)
	return w, ok
}

// firstDue returns the app whose turn it is in the project of a due app: the one whose update is in progress, or else the first
// that is due in the order of their dependencies.
func firstDue(st *cluster.State, app *cluster.App, now time.Time) (first *cluster.App) {
	if app.Project == nil {
		return app
	}
	for _, member := range st.MembersInOrder(app.Project.Name) {
		if member.OwnUpdates().Last.Active() {
			return member
		}
		if at, ok := dueAt(st, member); first == nil && ok && !at.After(now) {
			first = member
		}
	}
	return cmp.Or(first, app)
}

// run starts the steps that are due, until ctx ends.
func (m *Manager) run(ctx context.Context) error {
	ctx = control.AsPlatform(ctx)
	var workers sync.WaitGroup
	defer workers.Wait()
	pending, busy, done := appcache.New(workOf), map[string]cluster.AppID{}, make(chan string, maxWorkers)
	for {
		st, now, pause := m.Store.State(), time.Now(), time.Hour
		for w := range pending.Values(st) {
			if w.at.After(now) {
				pause = min(pause, w.at.Sub(now))
			} else if busy[w.unit] == "" && len(busy) < maxWorkers {
				id := firstDue(st, st.LookupApp(w.app), now).Identity()
				if !slices.Contains(slices.Collect(maps.Values(busy)), id) { // it may have joined or left a project
					busy[w.unit] = id
					workers.Go(func() { m.work(ctx, id); done <- w.unit })
				}
			}
		}
		select {
		case unit := <-done:
			delete(busy, unit)
		case <-m.Store.Changed(st.Index()):
			_ = wait.Sleep(ctx, time.Second) // windows have minutes, so there is no need to see each change
		case <-time.After(pause):
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return nil
		}
	}
}

var errGone = errors.New("the app was destroyed")

// find returns the newest record of an app, which may have been renamed.
func find(st *cluster.State, id cluster.AppID) (*cluster.App, error) {
	for app := range st.Apps() {
		if app.Identity() == id && !app.Destroying {
			return app, nil
		}
	}
	return nil, errGone
}

// work checks an app's image, and runs its update. After a failure the app is still due, so the loop repeats the step.
func (m *Manager) work(ctx context.Context, id cluster.AppID) {
	st := m.Store.State()
	app, err := find(st, id)
	if err != nil {
		return
	}
	if err = m.step(ctx, st, app); err != nil && !errors.Is(err, errGone) && ctx.Err() == nil {
		m.Log.Warn("failed to record an image update; will retry", "app", string(app.Name), "err", err)
		_ = wait.Sleep(ctx, failurePause)
	}
}

func (m *Manager) step(ctx context.Context, st *cluster.State, app *cluster.App) (err error) {
	defer control.CatchPanic(&err)
	if app.OwnUpdates().Last.Active() {
		return m.update(ctx, app)
	}
	if at, ok := dueAt(st, app); !ok || at.After(time.Now()) {
		return nil
	}
	check := m.check(ctx, app, imageOf(st, app))
	st = m.Store.State()
	if app, err = find(st, app.Identity()); err != nil || ctx.Err() != nil {
		return err
	}
	c := command.RecordImageCheck{By: control.Platform(), App: app.Name, ID: app.Identity(), Check: check}
	if c.Handled = check.Error == ""; c.Handled && inWindow(app.OwnUpdates(), c.At) && hold(st, app) == "" {
		c.Begin, _ = choose(st, app, &check)
	}
	_, err = m.Store.Propose(ctx, c)
	return err
}
