package githost

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/git"
	"paas/store/command"
)

// copier keeps the repositories on this server's disk what the state says: their
// refs are the state's, their objects come from whichever server has them.
//
//	push → objects on a majority (spread) → MoveRefs or CreateRelease → acknowledged
//	state changed → align: fetch what is missing, move the refs; then syncLFS
//
// A new leader aligns before it serves a repository, so that it serves every push
// that was acknowledged. Where a server's refs are ahead of the state, a push was not
// acknowledged: they go back.
type copier struct {
	*control.Plane
	git   *Host
	peers *control.Peering
	turns *deploy.Queue // one change of a repository's copy at a time
}

// wanted is what a repository's copy depends on.
type wanted struct {
	born     time.Time
	index    uint64 // of its refs' last change
	promised string // where a branch goes if the deployment under way succeeds; "" if nowhere
	head     string // the branch that the app is deployed from
}

func wants(st *cluster.State, app *cluster.App) wanted {
	w := wanted{born: app.CreatedAt, head: app.DeployBranch}
	if r := st.Repository(app.Name); r != nil {
		w.index = r.Index
	}
	if x := st.ActiveDeployment(app.Name); x != nil && x.Push != nil {
		w.promised = x.Push.New
	}
	return w
}

// Run aligns all repositories, whether this server leads or not, until ctx ends.
func (c *copier) Run(ctx context.Context) error {
	select {
	case <-c.CaughtUp(): // an older state would have repositories removed
	case <-ctx.Done():
		return nil
	}
	var seen *cluster.State
	done, pending := map[cluster.AppName]wanted{}, map[cluster.AppName]bool{}
	wait.Loop(ctx, func() error {
		st := c.Store.State()
		diff := st.Since(seen)
		maps.Copy(pending, diff.ChangedApps())
		for p := range cluster.Versions(diff.Projects()) {
			if p.Repository != nil {
				pending[p.Name.Repository()] = true
			}
		}
		seen = st
		if err := c.pass(ctx, st, pending, done); err != nil {
			return err
		}
		return c.AwaitChange(ctx, st, time.Hour)
	}, func(err error) { c.Log.Warn("git repositories are not in sync yet", "err", err) })
	return nil
}

// pass aligns the repositories of the pending apps that differ from done. The apps for which that fails stay pending.
func (c *copier) pass(ctx context.Context, st *cluster.State, pending map[cluster.AppName]bool, done map[cluster.AppName]wanted) error {
	var errs []error
	removed := false
	for _, name := range slices.Sorted(maps.Keys(pending)) {
		delete(pending, name)
		app, gone := st.RepositoryOwner(name)
		if gone != nil {
			_, had := done[name]
			removed = removed || had
			delete(done, name)
			continue
		}
		now := wants(st, app)
		if app.Destroying || done[app.Name] == now {
			continue
		}
		err := c.align(ctx, app.Name)
		if err == nil {
			err = c.syncLFS(ctx, app)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("app %s: %w", app.Name, err))
			pending[name] = true
			continue
		}
		done[app.Name] = now
		if err := c.git.repos.Compact(ctx, c.git.repos.Path(app.Key())); err != nil && ctx.Err() == nil { // no request waits for it
			c.Log.Warn("failed to repack a repository", "app", string(app.Name), "err", err)
		}
	}
	if removed {
		errs = append(errs, c.git.Sweep())
	}
	return errors.Join(errs...)
}

// align makes the repository of an app what the state says. It does nothing if it is.
func (c *copier) align(ctx context.Context, name cluster.AppName) error {
	leave, err := c.turns.Enter(ctx, name, "a copy", func(string) {})
	if err != nil {
		return err
	}
	defer leave()
	app, record, err := c.recorded(name)
	if err != nil || record == nil {
		return err
	}
	if _, err := os.Stat(c.git.repos.Path(app.Key())); err != nil && len(record.Refs) == 0 && wants(c.Store.State(), app).promised == "" {
		return nil //nolint:nilerr // it is made when there is something to put into it
	}
	repo, err := c.git.repos.Open(ctx, app)
	if err != nil {
		return err
	}
	err = c.follow(ctx, app, repo)
	if errors.Is(err, errDamaged) && ctx.Err() == nil { // a look that was broken off says nothing
		err = c.renew(ctx, app, repo, err)
	}
	if errors.Is(err, errLost) && c.Store.Leading() {
		if err := c.giveUp(ctx, app, repo, err); err != nil {
			return err
		}
		return c.follow(ctx, app, repo)
	}
	return err
}

// recorded is an app and its refs, if it is there to stay.
func (c *copier) recorded(name cluster.AppName) (*cluster.App, *cluster.Repository, error) {
	st := c.Store.State()
	app, err := st.RepositoryOwner(name)
	if err != nil || app.Destroying {
		return nil, nil, nil //nolint:nilerr // its repository goes with it
	}
	return app, st.Repository(name), nil
}

// follow fetches what is missing and moves the refs. The disk is read first, then
// whose refs pushes own, then the state: whatever a push does meanwhile, its refs are
// either its own or what the state says.
func (c *copier) follow(ctx context.Context, app *cluster.App, repo string) error {
	refs, err := c.git.repos.Refs(ctx, repo)
	if err != nil {
		if ctx.Err() != nil {
			return err
		}
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	owned := c.git.claims(repo)
	now, record, err := c.recorded(app.Name)
	if err != nil || record == nil {
		return err
	}
	if !now.CreatedAt.Equal(app.CreatedAt) {
		return fmt.Errorf("app %s was recreated in the meantime", app.Name)
	}
	moves := git.Differences(refs, record, owned)
	tips := TipsOf(moves)
	if tip := wants(c.Store.State(), now).promised; tip != "" {
		tips = append(tips, tip)
	}
	if err := c.obtain(ctx, app, repo, tips, c.ServersLeaderFirst()...); err != nil {
		return err
	}
	err = c.git.repos.MoveRefs(ctx, repo, moves)
	if err != nil && clearBroken(repo, moves) {
		err = c.git.repos.MoveRefs(ctx, repo, moves)
	}
	return err
}

// clearBroken removes the files of refs that git takes for nothing and does not
// overwrite: a power cut left them empty. It reports whether there was one.
func clearBroken(repo string, moves []cluster.RefMove) (found bool) {
	for _, m := range moves {
		file := filepath.Join(repo, m.Name)
		if m.Old != "" || !filepath.IsLocal(m.Name) {
			continue
		}
		if text, err := os.ReadFile(file); err != nil || deploy.HashRE().MatchString(strings.TrimSpace(string(text))) {
			continue // it is not there, is a folder, or somebody made it meanwhile
		}
		found = os.Remove(file) == nil || found
	}
	return found
}

// TipsOf are the hashes that moves go to.
func TipsOf(moves []cluster.RefMove) []string {
	var tips []string
	for _, m := range moves {
		if m.New != "" && !slices.Contains(tips, m.New) {
			tips = append(tips, m.New)
		}
	}
	return tips
}

// errLost says that every server was asked for objects, and none has them.
var errLost = errors.New("no server has the objects")

// obtain makes sure that a repository holds tips and everything behind them.
func (c *copier) obtain(ctx context.Context, app *cluster.App, repo string, tips []string, from ...cluster.NodeID) error {
	if len(tips) == 0 || c.git.repos.Complete(ctx, repo, tips) {
		return nil
	}
	refs, err := c.git.repos.Refs(ctx, repo)
	if err != nil {
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	have := slices.Compact(slices.Sorted(maps.Values(refs)))
	lacking := 0
	var errs []error
	for _, id := range from {
		err := c.fetch(ctx, id, app, repo, tips, have)
		if err == nil {
			return nil
		}
		if errors.Is(err, errDamaged) || ctx.Err() != nil {
			return err
		}
		if errors.Is(err, errLacks) {
			lacking++
		}
		errs = append(errs, err)
	}
	if lacking == len(from) {
		errs = append(errs, errLost)
	}
	return errors.Join(errs...)
}

// renew makes a repository out of what other servers have, and puts it in the place
// of the one that is damaged.
func (c *copier) renew(ctx context.Context, app *cluster.App, repo string, why error) error {
	if len(c.git.claims(repo)) > 0 {
		return why // pushes under way would lose their ground
	}
	c.Log.Warn("a repository is corrupt; copying it again", "app", string(app.Name), "err", why)
	dir, err := os.MkdirTemp(c.git.tmp, "repository-")
	if err != nil {
		return fmt.Errorf("create directory for a copy: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }() // the next start empties the folder
	fresh := filepath.Join(dir, "new.git")
	if err := c.git.repos.Initialize(ctx, fresh, app); err != nil {
		return err
	}
	if err := c.follow(ctx, app, fresh); err != nil {
		return err
	}
	if err := git.MoveLFS(repo, fresh); err != nil { // their names say whether they are whole
		return fmt.Errorf("keep LFS files: %w", err)
	}
	return c.git.repos.Replace(repo, fresh, filepath.Join(dir, "old.git"))
}

// giveUp records that a part of an app's history is gone: after a restored backup,
// which holds none, or the loss of a majority. The refs stay where this server can
// show them; people push the rest again.
func (c *copier) giveUp(ctx context.Context, app *cluster.App, repo string, why error) error {
	refs, err := c.git.repos.Refs(ctx, repo)
	if err != nil {
		return errors.Join(why, err)
	}
	var moves []cluster.RefMove
	for _, m := range git.Differences(refs, c.Store.State().Repository(app.Name), c.git.claims(repo)) {
		if m.New != "" && !c.git.repos.Complete(ctx, repo, []string{m.New}) {
			moves = append(moves, cluster.RefMove{Name: m.Name, Old: m.New, New: m.Old})
		}
	}
	if len(moves) == 0 {
		return why // the deployment under way has no way back into git: it is told when it ends
	}
	if _, err := c.Store.Propose(ctx, moveRefs(control.Platform(), app, moves)); err != nil {
		return err
	}
	c.Log.Error("git history was lost, no server has it; push it again", "app", string(app.Name), "refs", len(moves), "err", why)
	_, err = c.Store.Propose(ctx, command.Audit{By: control.Platform(), Action: "git.lost",
		App: cluster.UnitOfRepository(app.Name).App, Target: string(app.Name),
		Text: fmt.Sprintf("%d branches or tags were reset: no server has the commits that were pushed to them", len(moves))})
	return err
}
