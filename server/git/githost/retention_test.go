package githost

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/deploy"
	"paas/server/git"
	"paas/store/command"
)

func TestRetentionLoopsRunAfterAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		g := &Host{Plane: p, repos: git.New(t.TempDir(), t.TempDir(), slog.New(slog.DiscardHandler)),
			copies: &copier{turns: deploy.NewQueue()}}
		repo := addBranches(t, g, controltest.CreateApp(t, p, "blog"))
		part := g.Part()
		for _, l := range append(part.Leading, part.Always...) {
			if strings.HasSuffix(l.Name, "retention") {
				controltest.Run(t, l)
			}
		}
		for _, step := range []struct {
			sleep time.Duration
			want  bool
		}{{59 * time.Minute, false}, {2 * time.Minute, true}} {
			time.Sleep(step.sleep)
			due, err := git.CollectionDue(repo)
			idle := !p.Store.State().Repository("blog").Refs[0].IdleSince.IsZero()
			if err != nil || due == step.want || idle != step.want {
				t.Errorf("at %s: collected: %t, branch marked as idle: %t, error: %v", time.Now(), !due, idle, err)
			}
		}
	})
}

// addBranches adds the branches "feature" and "main" to the app's repository and to the state.
func addBranches(t *testing.T, g *Host, app *cluster.App) (repo string) {
	repo, err := g.repos.Open(t.Context(), app)
	if err != nil {
		t.Fatal(err)
	}
	var moves []cluster.RefMove
	for _, name := range []string{"refs/heads/feature", "refs/heads/main"} {
		input := []string{"commit " + name, "mark :1", "committer T <t@example.com> 1 +0000", "data 0", "", "", "get-mark :1"}
		hash, err := g.repos.Output(t.Context(), repo, input, "fast-import", "--quiet")
		if err != nil {
			t.Fatal(err)
		}
		moves = append(moves, cluster.RefMove{Name: name, New: strings.TrimSpace(hash)})
	}
	controltest.Propose(t, g.Plane, command.MoveRefs{By: control.Platform(), App: app.Name, Born: app.CreatedAt, Moves: moves})
	return repo
}
