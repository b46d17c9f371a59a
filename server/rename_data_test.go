package server

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

func TestARenameTakesNoDataOfOthers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.createApp("shop")
		by := command.By{Actor: "ann", At: time.Now()}
		h.propose(command.CreateVolume{By: by, App: "shop", Name: "orders"})
		if err := h.client.DestroyApp(t.Context(), "shop", "shop"); err != nil {
			t.Fatal(err)
		}
		token, err := h.client.CreateToken(t.Context(),
			api.CreateToken{Name: "ci", Scope: cluster.ScopeAdmin, Apps: []cluster.AppName{"blog"}})
		if err != nil {
			t.Fatal(err)
		}
		operator := h.as(string(token.Text))
		if _, err := operator.RenameApp(t.Context(), "blog", api.RenameApp{Name: "shop"}); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("to a name with a volume: %v", err)
		}
		if _, err := operator.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"}); err != nil {
			t.Errorf("to a free name: %v", err)
		}
	})
}
