package imageupdates

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

const operationName = "image_update"

// backupRetryTime is how long a failed backup is repeated, because no user would start the update again.
const backupRetryTime = time.Minute

// operation backs up an app's data, and deploys the image of its update in progress.
func (m *Manager) operation() control.Operation {
	op := control.Releasing(operationName, func(s control.Step) string { return fmt.Sprintf("update %s to %s", s.App, s.Image.Image) }, m.deploy)
	op.Locks = func(st *cluster.State, s control.Step) (locks []cluster.TaskLock) {
		for _, v := range volumesOf(st, cmp.Or(st.LookupApp(s.App), &cluster.App{})) {
			locks = append(locks, cluster.TaskLock{App: st.IdentityOf(v.App), Volume: v.Name, Shared: true})
		}
		return locks
	}
	return op
}

// deploy begins with the backups in each attempt, so that they are as recent as possible.
func (m *Manager) deploy(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
	_, app, err := m.FindApp(ctx, a.App)
	if err != nil {
		return nil, err
	}
	err = m.release(ctx, a.Report, app.Identity(), app.Updates.Last)
	if _, known := errors.AsType[*cluster.Error](err); err != nil && (!known || errors.Is(err, errNoBackup)) {
		err = cluster.Conflict("updates", "%s", control.FailureText(err))
	}
	return nil, err
}

var errNoBackup = errors.New("was not backed up")

// update runs the task of the update in progress, or follows the one that an earlier leader has started, and records the
// result with the app.
func (m *Manager) update(ctx context.Context, app *cluster.App) error {
	id, x := app.Identity(), app.Updates.Last
	var failure error
	if releaseOf(m.Store.State(), app, x) == nil {
		task := fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, id, x.StartedAt.UnixMilli())))
		step := control.Step{TaskStep: api.TaskStep{App: app.Name, Image: &api.DeployImage{Image: x.To.Name}}, Internal: operationName}
		_, failure = m.config.Perform(rest.WithTaskID(ctx, task), step, nil, nil)
		t, unstarted := m.Store.State().Task(cluster.TaskID(task))
		if unstarted == nil && t.State == cluster.TaskRunning || unstarted != nil && cluster.KindOf(failure) == cluster.KindUnavailable {
			return failure
		}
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
func (m *Manager) release(ctx context.Context, r *control.Report, id cluster.AppID, x *cluster.ImageUpdate) error {
	if err := m.advance(ctx, id, cluster.UpdateBackingUp, ""); err != nil {
		return err
	}
	began := time.Now()
	if err := m.backUp(ctx, r, id); err != nil {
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
	session, err := p.Begin(ctx, r, app.Name)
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
func (m *Manager) backUp(ctx context.Context, r *control.Report, id cluster.AppID) error {
	saved, began := map[cluster.VolumeID]bool{}, time.Now()
	for {
		app, err := m.proceed(id)
		if err != nil {
			return err
		}
		st := m.Store.State()
		left := slices.DeleteFunc(volumesOf(st, app), func(v *cluster.Volume) bool { return saved[v.ID] })
		if len(left) == 0 {
			return nil
		}
		v := left[0]
		if x := st.ArchiveOf(v.App, v.Name); v.Location.Directory != "" && (x == nil || !x.Scheduled) { // it may be a whole share
			r.Warn(fmt.Sprintf("%s is not backed up before the update, because it has no scheduled backups", v.Location.Directory))
			saved[v.ID] = true
			continue
		}
		r.Step("Backing up volume %s of %s", v.Name, v.App)
		_, err = m.config.BackUp(ctx, v.App, v.Name, api.BackUp{Action: api.BackUpNow}, nil)
		saved[v.ID] = err == nil
		if err == nil {
			continue
		}
		if time.Since(began) > backupRetryTime || wait.Sleep(ctx, failurePause) != nil {
			return fmt.Errorf("volume %s of %s %w: %w", v.Name, v.App, errNoBackup, err)
		}
	}
}
