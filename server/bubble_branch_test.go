package server

import (
	"context"
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// addBranch gives an app a new branch with a Procfile, as a push does. h must be the leader.
//
// A real push can hang a bubble: fake time stands still while git waits for its hook, and the hook waits for the
// followers, which learn of the newest Raft commit only when a timer fires.
func (h *host) addBranch(name cluster.AppName, branch string) error {
	ctx := h.t.Context()
	app, err := h.server.Store.State().App(name)
	if err != nil {
		return err
	}
	commit, err := h.storeCommit(ctx, app)
	if err != nil {
		return err
	}
	moves := []cluster.RefMove{{Name: "refs/heads/" + branch, New: commit}}
	if _, err := h.server.Store.Propose(ctx, command.MoveRefs{By: control.Platform(), App: name, Born: app.CreatedAt, Moves: moves}); err != nil {
		return err
	}
	return h.server.Components().Git.Sync(ctx, name)
}

// storeCommit writes a commit with a Procfile to an app's repository, and returns its hash. It moves no ref.
func (h *host) storeCommit(ctx context.Context, app *cluster.App) (string, error) {
	repos := h.server.Components().Git.Repositories()
	repo, err := repos.Open(ctx, app)
	if err != nil {
		return "", err
	}
	hash, err := repos.Output(ctx, repo, []string{
		"commit refs/heads/unused", "mark :1", "committer a <a@example.com> 1 +0000", "data 1", "x",
		"M 644 inline Procfile", "data 8", "web: ok", "",
		"get-mark :1",
		"reset refs/heads/unused",
	}, "fast-import", "--quiet")
	return strings.TrimSpace(hash), err
}

func TestAddBranchReachesFollowersThatAreBehind(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := newModel(t)
		leader, app := m.leader(), m.names[0]
		leader.server.Audit(t.Context(), "git.lost", app, "", "the followers do not know yet that this is committed")
		if err := leader.addBranch(app, "topic"); err != nil {
			t.Fatal(err)
		}
		if err := m.settle(); err != nil {
			t.Fatal(err)
		}
		st := m.state()
		want := st.Repository(app).Hash("refs/heads/topic")
		for _, h := range m.servers {
			repos := h.server.Components().Git.Repositories()
			refs, err := repos.Refs(t.Context(), repos.Path(st.LookupApp(app).Key()))
			if err != nil || len(refs) != 1 || refs["refs/heads/topic"] != want {
				t.Errorf("%s has the refs %v, %v; want topic at %s", h.dir, refs, err, want)
			}
		}
	})
}
