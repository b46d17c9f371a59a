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
