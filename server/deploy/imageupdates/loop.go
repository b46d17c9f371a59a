package imageupdates

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/control/appcache"
	"paas/server/deploy/pipeline"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

const (
	// maxWorkers limits the checks and updates in progress, because backups and pulls compete with the apps.
	maxWorkers = 3
	// maxAttempts keeps an update that makes its leader crash from doing so forever.
	maxAttempts = 4
	// maxDuration is the age above which an update makes no release. It may come from a restored backup of the state.
	maxDuration = 4 * time.Hour
	// reconnectTime is how long a failed backup is repeated, because nodes need a moment to find a new leader.
	reconnectTime = time.Minute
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
	if w.app, w.unit = app.Name, "app "+string(app.Identity()); app.Project != nil {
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
		return m.update(ctx, st, app)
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

// update drives the update in progress to its end. Unless an earlier leader has made its release, it begins with the backups,
// which are then as recent as possible.
func (m *Manager) update(ctx context.Context, st *cluster.State, app *cluster.App) error {
	id, x := app.Identity(), app.Updates.Last
	var failure error
	if releaseOf(st, app, x) == nil {
		failure = m.release(ctx, id, x)
	}
	var phase cluster.UpdatePhase
	var reason string
	err := m.Until(ctx, func(st *cluster.State) (bool, error) {
		app, err := find(st, id)
		if err != nil {
			return false, err
		}
		switch r := releaseOf(st, app, x); {
		case r == nil && failure == nil: // the new digest has the same image for the nodes' architectures
			phase = cluster.UpdateSucceeded
		case r == nil:
			phase, reason = cluster.UpdateSkipped, control.PlainLine(control.FailureText(failure))
		case r.State == cluster.ReleaseFailed:
			phase, reason = cluster.UpdateFailed, failureOf(st, r)
		case r.State == cluster.ReleaseSucceeded:
			phase = cluster.UpdateSucceeded
		}
		return phase != "", nil
	})
	if err := cmp.Or(context.Cause(ctx), err); err != nil {
		return err
	}
	return m.advance(ctx, id, phase, reason)
}

func (m *Manager) advance(ctx context.Context, id cluster.AppID, phase cluster.UpdatePhase, reason string) error {
	app, err := find(m.Store.State(), id)
	if err == nil {
		_, err = m.Store.Propose(ctx, command.AdvanceUpdate{By: control.Platform(), App: app.Name, ID: id, Phase: phase, Reason: reason})
	}
	return err
}

// proceed returns the newest record of an app whose update may continue, or else the reason.
func (m *Manager) proceed(id cluster.AppID) (*cluster.App, error) {
	st := m.Store.State()
	app, err := find(st, id)
	if err != nil {
		return nil, err
	}
	if why := obstacle(st, app, time.Now()); why != "" {
		return nil, errors.New(why)
	}
	return app, nil
}

// release backs up an app's data, and deploys the image of x.
func (m *Manager) release(ctx context.Context, id cluster.AppID, x *cluster.ImageUpdate) error {
	if x.Attempts >= maxAttempts {
		return errors.New("restarts or leader changes have interrupted it too often")
	}
	if err := m.advance(ctx, id, cluster.UpdateBackingUp, ""); err != nil {
		return err
	}
	began := time.Now()
	if err := m.backUp(ctx, id); err != nil {
		return err
	}
	if err := m.advance(ctx, id, cluster.UpdateDeploying, ""); err != nil {
		return err
	}
	app, err := m.proceed(id)
	if err != nil {
		return err
	}
	p := m.config.Pipeline
	session, err := p.Begin(ctx, control.NewReport(nil), app.Name)
	if err != nil {
		return err
	}
	defer session.End()
	if session.App.Identity() != id {
		return errors.New("the app was renamed meanwhile")
	}
	o := releaseplan.Overrides{Description: description(x), IfLatest: &x.After, IfNewer: x.To.Name == x.From}
	// The digest keeps a tag that moves meanwhile from bringing an image that was never chosen.
	artifact, err := p.BuildArtifact(ctx, session, pipeline.Source{Image: x.To.Name + "@" + x.To.Digest, NoTest: true}, o)
	if err != nil {
		return err
	}
	if app, err = m.proceed(id); err != nil {
		return err
	}
	o.RestorePoint = m.config.Mark(ctx, app, volumesOf(m.Store.State(), app), began)
	artifact.Prebuilt = x.To.Name
	return session.Release(control.AsDeveloperOf(ctx, session.App), artifact, o)
}

// backUp backs up each volume of volumesOf. It reads the list again after each, because links and mounts need no release.
func (m *Manager) backUp(ctx context.Context, id cluster.AppID) error {
	saved, began := map[cluster.VolumeID]bool{}, time.Now()
	for {
		app, err := m.proceed(id)
		if err != nil {
			return err
		}
		left := slices.DeleteFunc(volumesOf(m.Store.State(), app), func(v *cluster.Volume) bool { return saved[v.ID] })
		if len(left) == 0 {
			return nil
		}
		v := left[0]
		_, err = m.config.BackUp(ctx, v.App, v.Name, api.BackUp{Action: api.BackUpNow}, nil)
		if saved[v.ID] = err == nil; err == nil {
			continue
		}
		if time.Since(began) > reconnectTime || wait.Sleep(ctx, failurePause) != nil {
			return fmt.Errorf("volume %s of %s was not backed up: %w", v.Name, v.App, err)
		}
	}
}
