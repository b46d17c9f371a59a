package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// HashRE is a full commit hash, SHA-1 or SHA-256.
var HashRE = cluster.Pattern(`^([0-9a-f]{40}|[0-9a-f]{64})$`)

// errBuildCancelled is the cause of a build's end when a person asked for it.
var errBuildCancelled = cluster.Errorf(cluster.KindBuildFailed, "build.cancelled", "the build was cancelled")

// build makes the job's image. Whatever happens, the build it recorded ends.
func (d *Deployer) build(ctx context.Context, r *control.Report, j Job, app *cluster.App, dir string) (cluster.BuildID, *builder.Result, error) {
	out, err := d.startBuild(ctx, j)
	if err != nil {
		return "", nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	d.track(out.Build, cancel)
	defer d.untrack(out.Build)

	began := time.Now()
	result, err := d.buildLogged(ctx, r, j, app, out.Build, dir)
	if err == nil {
		recordPhases(r, result, time.Since(began))
	}
	if ferr := d.finishBuild(ctx, out.Build, result, err); ferr != nil && err == nil {
		err = ferr
	}
	return out.Build, result, err
}

// startBuild records a build. Who goes away meanwhile must not leave one that
// nobody knows of, so it is not their context that ends the wait.
func (d *Deployer) startBuild(ctx context.Context, j Job) (command.Outcome, error) {
	if ctx.Err() != nil {
		return command.Outcome{}, context.Cause(ctx)
	}
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	return d.Store.Propose(ctx, command.StartBuild{By: d.By(ctx), App: j.App, Commit: j.Commit, Node: d.Self})
}

func recordPhases(r *control.Report, result *builder.Result, total time.Duration) {
	push := result.Phases["push"]
	r.Phase("push", push)
	r.Phase("build", max(0, total-push))
}

// buildLogged runs the builder with its output going to the build's log and to
// the one who deploys.
func (d *Deployer) buildLogged(ctx context.Context, r *control.Report, j Job, app *cluster.App, id cluster.BuildID, dir string) (*builder.Result, error) {
	log, err := d.logs.create(BuildLogName(id), "app", string(app.Name), "build", string(id))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	lines := &control.LineWriter{Line: r.Line}
	defer lines.Flush()
	keys := make(map[string]bool, len(app.Config))
	for k := range app.Config {
		keys[k] = true
	}
	config, err := d.Unseal(app.Key(), app.Config)
	if err != nil {
		return nil, err
	}
	folder := app.Folder
	if j.appFolder {
		folder = ""
	}
	say := func(mark, text string) { _, _ = fmt.Fprintf(log, "%s %s\n", mark, control.PlainLine(text)) } // a log never fails its build
	if had := d.imageForRestore(ctx, j, app); had != nil {
		say("----->", had.Reason)
		return had, nil
	}
	result, err := d.images.Build(ctx, builder.Request{App: j.App, Key: app.Key(), Dir: dir, Folder: folder, Image: j.Image, Keys: keys, Config: config, Renew: j.renew, Before: j.serves,
		Log:  io.MultiWriter(log, lines),
		Step: func(text string) { say("----->", text); r.Step("%s", text) },
		Warn: func(text string) { say(" !    ", text); r.Warn(text) },
	})
	if err != nil {
		err = whyEnded(ctx, id, err)
		say(" !    ", control.ErrorLine(err))
	}
	return result, err
}

// whyEnded is the error of a build for people: why its context ended, if it did, and not
// what the builder met then.
func whyEnded(ctx context.Context, id cluster.BuildID, err error) error {
	cause := context.Cause(ctx)
	var known *cluster.Error
	switch {
	case cause == nil:
		return err
	case errors.Is(cause, errBuildCancelled):
		return errBuildCancelled.Because("%s was asked to stop", id)
	case errors.As(cause, &known): // the disk is full, another server leads, this one stops
		return known
	}
	return ErrDeployCancelled.Wrap(err) // its caller is gone
}

// cancelled reports whether a person ended what failed with err.
func cancelled(err error) bool {
	var e *cluster.Error
	return errors.As(err, &e) && (e.Code == errBuildCancelled.Code || e.Code == ErrDeployCancelled.Code)
}

// finishBuild records a build's end; it does not depend on who waits for it.
func (d *Deployer) finishBuild(ctx context.Context, id cluster.BuildID, result *builder.Result, err error) error {
	cmd := command.FinishBuild{ID: id, State: cluster.BuildSucceeded}
	switch {
	case err == nil:
		cmd.Method, cmd.Reason, cmd.Image, cmd.Bases = result.Method, result.Reason, result.Image, result.Bases
	case cancelled(err):
		cmd.State, cmd.Failure = cluster.BuildCancelled, "cancelled"
	default:
		cmd.State, cmd.Failure = cluster.BuildFailed, control.ErrorLine(err)
	}
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	cmd.By = d.By(ctx)
	if _, ferr := d.Store.Propose(ctx, cmd); ferr != nil {
		if cluster.KindOf(ferr) == cluster.KindNotFound {
			return cluster.Conflict("destroying", "app was destroyed while it was being built")
		}
		return fmt.Errorf("record the end of build %s: %w", id, ferr)
	}
	return nil
}

func (d *Deployer) track(id cluster.BuildID, cancel context.CancelCauseFunc) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.running[id] = cancel
}

func (d *Deployer) untrack(id cluster.BuildID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.running, id)
}

// StopBuilds ends all builds that run here, because of cause.
func (d *Deployer) StopBuilds(cause *cluster.Error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, cancel := range d.running {
		cancel(cause)
	}
}

// StopBuild ends a build that runs here and reports whether there was one.
func (d *Deployer) StopBuild(id cluster.BuildID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	cancel, ok := d.running[id]
	if ok {
		cancel(errBuildCancelled)
	}
	return ok
}

// FailInterrupted ends all builds under way: only a leader builds, this one has not begun
// to, and what others did went with their lead.
func (d *Deployer) FailInterrupted(ctx context.Context, began time.Time) error {
	st := d.Store.State()
	for app := range st.Apps() {
		for b := range st.Builds(app.Name) {
			if b.State.Ended() {
				continue
			}
			why := "the server that built it lost the lead"
			if b.Node == d.Self && b.CreatedAt.Before(began) {
				why = "interrupted by a restart of the server"
			}
			_, err := d.Store.Propose(ctx, command.FinishBuild{By: control.Platform(), ID: b.ID, State: cluster.BuildFailed, Failure: why})
			if err != nil && cluster.KindOf(err) != cluster.KindNotFound {
				return err
			}
		}
	}
	return nil
}
