package githost

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/git"
	"paas/store/command"
)

// quietTime is how long after a push a repository is not collected. A server may confirm a push with objects that it
// already had, and nothing refers to those until the push is in the state.
const quietTime = 10 * time.Minute

// hourly returns a loop that runs pass every hour, and not at its start.
func (g *Host) hourly(pass func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		for wait.Sleep(ctx, time.Hour) == nil {
			if err := pass(ctx); err != nil && ctx.Err() == nil {
				g.Log.Warn("git retention failed; will retry", "err", err)
			}
		}
		return nil
	}
}

// ExpireBranches proposes command.ExpireBranches for each app that needs it. Every server then deletes the branches from
// its repository, as after a push.
func (g *Host) ExpireBranches(ctx context.Context) error {
	st := g.Store.State()
	if !st.Supports(cluster.LevelRetention) {
		return nil
	}
	var errs []error
	for app := range st.Apps() {
		if c := (command.ExpireBranches{By: control.Platform(), App: app.Name}); c.Due(st) {
			if _, err := g.Store.Propose(ctx, c); err != nil {
				errs = append(errs, fmt.Errorf("expire branches of %s: %w", app.Name, err))
			}
		}
	}
	return errors.Join(errs...)
}

// Collect deletes unused objects and LFS files from those of this server's repositories that are due.
func (g *Host) Collect(ctx context.Context) error {
	g.mu.Lock()
	maps.DeleteFunc(g.written, func(_ string, at time.Time) bool { return time.Since(at) > quietTime })
	g.mu.Unlock()
	if err := g.AwaitCaughtUp(ctx); err != nil {
		return err
	}
	if !g.Store.State().Supports(cluster.LevelRetention) {
		return nil // apps cannot turn it off yet
	}
	if _, known := g.Store.Leader(); !known {
		return nil // the state may be old
	}
	var errs []error
	for app := range g.Store.State().Apps() {
		if err := g.collect(ctx, app.Name); err != nil {
			errs = append(errs, fmt.Errorf("collect the repository of %s: %w", app.Name, err))
		}
	}
	return errors.Join(errs...)
}

// collect holds the app's turn, so that pushes, fetches and copies from other servers wait until it has finished.
func (g *Host) collect(ctx context.Context, name cluster.AppName) error {
	leave, err := g.copies.turns.Enter(ctx, name, "a collection", func(string) {})
	if err != nil {
		return err
	}
	defer leave()
	st := g.Store.State()
	app, err := st.App(name)
	record := st.Repository(name)
	if err != nil || app.Destroying || app.GitRetention() == 0 || record == nil {
		return nil //nolint:nilerr // the repository is removed with its app
	}
	repo := g.repos.Path(app.Key())
	if due, err := git.CollectionDue(repo); !due || !git.Belongs(repo, app.CreatedAt) || g.isBusy(repo) {
		return err
	}
	refs, err := g.repos.Refs(ctx, repo)
	if err != nil {
		return err
	}
	if len(git.Differences(refs, record, nil)) > 0 {
		return nil // it has to catch up first
	}
	began := time.Now()
	deleted, err := g.repos.Collect(ctx, repo, slices.Sorted(maps.Keys(st.CommitsInUse(name))))
	if deleted > 0 {
		g.Log.Info("unused LFS files deleted", "app", string(name), "files", deleted, "took", time.Since(began))
	}
	return err
}

// noteWrite records that a push to a repository begins, or that its objects were copied here.
func (g *Host) noteWrite(repo string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.written[repo] = time.Now()
}

func (g *Host) isBusy(repo string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, p := range g.pushes {
		if p.repo == repo {
			return true
		}
	}
	return time.Since(g.written[repo]) < quietTime
}
