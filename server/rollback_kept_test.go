package server

import (
	"slices"
	"testing"

	"paas/api"
)

func TestARollbackSaysThatAnUnsetVariableStaysUnset(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		h.configure("blog", "A=1", "B=1")
		h.configure("blog", "A=2", "-B")
		p, err := h.client.Preview(t.Context(), "blog", api.PreviewRequest{Rollback: &api.Rollback{KeepConfig: true}})
		h.must(err)
		var got []string
		for _, k := range p.Kept {
			got = append(got, k.Name+" "+k.Text())
		}
		const reason = ", because only the code is rolled back"
		if !slices.Equal(got, []string{"A keeps its value" + reason, "B remains unset" + reason}) {
			t.Errorf("%q", got)
		}
	})
}

func TestARollbackCanSkipItsReleaseCommand(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok 1\nrelease: ok\n"))
		h.mustDeploy("blog", procfile("web: ok 2\nrelease: ok\n"))
		for _, skip := range []bool{true, false} {
			res, err := h.client.Rollback(t.Context(), "blog", api.Rollback{SkipReleaseCommand: skip})
			h.change(res, err)
			x, err := h.server.Store.State().Deployment(res.Deployment)
			if h.must(err); x.CommandAt.IsZero() != skip {
				t.Errorf("skip is %v, and the command ran at %v", skip, x.CommandAt)
			}
		}
	})
}
