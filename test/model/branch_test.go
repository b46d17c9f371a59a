//go:build slow

package model

import (
	"testing"

	"paas/server/servertest"
)

func TestAddBranchReachesFollowersThatAreBehind(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newModel(t, threeServers)
		leader, app := m.leader(), m.names[0]
		leader.Server.Audit(t.Context(), "git.lost", app, "", "the followers do not know yet that this is committed")
		if err := leader.AddBranch(app, "topic"); err != nil {
			t.Fatal(err)
		}
		if err := m.settle(); err != nil {
			t.Fatal(err)
		}
		st := m.state()
		want := st.Repository(app).Hash("refs/heads/topic")
		for _, h := range m.servers {
			repos := h.Server.Components().Git.Repositories()
			refs, err := repos.Refs(t.Context(), repos.Path(st.LookupApp(app).Key()))
			if err != nil || len(refs) != 1 || refs["refs/heads/topic"] != want {
				t.Errorf("%s has the refs %v, %v; want topic at %s", h.Dir, refs, err, want)
			}
		}
	})
}
