package githost

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"

	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/git"
	"paas/store/command"
)

// spread returns when a majority of the servers that vote hold tips and everything
// behind them, this server included, which holds them already. What the state says
// of them from then on survives the loss of any minority.
func (c *copier) spread(ctx context.Context, app *cluster.App, tips []string) error {
	group := c.Voters()
	if group.Needed() <= 0 || len(tips) == 0 {
		return nil // the others come for it by themselves
	}
	body, err := json.Marshal(copyRequest{Index: c.Store.State().Index(), Born: app.CreatedAt, Tips: tips, Large: git.UsesLFS(c.git.repos.Path(app.Key()))})
	if err != nil {
		return fmt.Errorf("encode request: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, copyTime)
	defer cancel() // who is slower comes for it by itself
	answers := make(chan error, len(group.Others))
	for _, id := range group.Others {
		go func() { answers <- c.tell(ctx, id, app.Name, body) }()
	}
	held, errs := 0, []string{}
	for range group.Others {
		if err := <-answers; err != nil {
			errs = append(errs, err.Error())
		} else {
			held++
		}
		if held >= group.Needed() {
			return nil
		}
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	c.Log.Warn("a push did not reach a majority of the servers", "app", string(app.Name), "err", strings.Join(errs, "; "))
	return cluster.Errorf(cluster.KindUnavailable, "git_copies", "the push was not stored").
		Because("%d of %d servers must store it, but only %d can", cluster.Majority(group.Count()), group.Count(), held+group.Self).
		WithFix("check which servers are up, then push again", "paas nodes")
}

// tell asks a server to hold what this one has.
func (c *copier) tell(ctx context.Context, id cluster.NodeID, app cluster.AppName, body []byte) error {
	resp, err := c.peers.Request(ctx, id, http.MethodPost, "/git/"+url.PathEscape(string(app))+"/copy", bytes.NewReader(body))
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// keepPush makes the objects of a push outlive git's quarantine, which dies with the
// push, and this server.
func (g *Host) keepPush(ctx context.Context, app *cluster.App, repo string, in hookRequest) error {
	if in.Objects != "" { // a push of what is there already has no quarantine
		if err := git.KeepObjects(absolute(repo, in.Objects), absolute(repo, "objects")); err != nil {
			return fmt.Errorf("store the objects of a push: %w", err)
		}
	}
	var moves []cluster.RefMove
	for _, u := range in.Updates {
		moves = append(moves, u.move())
	}
	return g.copies.spread(ctx, app, TipsOf(moves))
}

// absolute completes a path of git's.
func absolute(repo, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(repo, path)
}

// acknowledge makes true what the next word to the pusher may say: that refs are
// where git has moved them by now. They are on this server's disk, and in the state.
func (g *Host) acknowledge(ctx context.Context, app *cluster.App, p *push) error {
	granted := p.granted()
	if len(granted) == 0 {
		return nil // nothing was granted yet
	}
	if err := p.settle(); err != nil {
		return err
	}
	refs, err := g.repos.Refs(ctx, p.repo)
	if err != nil {
		return err
	}
	var moves []cluster.RefMove
	record := g.Store.State().Repository(app.Name)
	for _, u := range granted {
		m := u.move()
		if refs[m.Name] == m.New && record.Hash(m.Name) != m.New { // git has moved it, or says next why not
			moves = append(moves, m)
		}
	}
	if len(moves) == 0 {
		return nil
	}
	ctx, cancel := control.CleanupContext(rest.WithActor(ctx, p.actor))
	defer cancel()
	_, err = g.Store.Propose(ctx, moveRefs(g.By(ctx), app, moves))
	return err
}

// moveRefs returns the command that records moves in the repository of an app or a project.
func moveRefs(by command.By, owner *cluster.App, moves []cluster.RefMove) command.MoveRefs {
	u := cluster.UnitOfRepository(owner.Name)
	return command.MoveRefs{By: by, App: u.App, Project: u.Project, Born: owner.CreatedAt, Moves: moves}
}

// adopt records the refs of a repository that is older than the record.
func (g *Host) adopt(ctx context.Context, app *cluster.App, repo string) error {
	refs, err := g.repos.Refs(ctx, repo)
	if err != nil {
		return err
	}
	var moves []cluster.RefMove
	for _, m := range git.Differences(nil, recordOf(app.Name, refs), nil) {
		if err := m.Validate(); err != nil {
			g.Log.Warn("a ref cannot be stored", "app", string(app.Name), "err", err)
			continue
		}
		moves = append(moves, m)
	}
	if err := g.copies.spread(ctx, app, TipsOf(moves)); err != nil {
		return err
	}
	_, err = g.Store.Propose(ctx, moveRefs(control.Platform(), app, moves))
	return err
}

// recordOf is the record of a repository that has refs.
func recordOf(app cluster.AppName, refs map[string]string) *cluster.Repository {
	r := cluster.Repository{App: app}
	for name, hash := range refs {
		r = r.Moved(cluster.RefMove{Name: name, New: hash})
	}
	return &r
}
