package server

import (
	"errors"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestTheHintForMovingTwoVolumesStopsTheirUsersFirst(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply("services:\n  web: {image: 'web:1', ports: ['3000'], volumes: ['data:/data', 'more:/more']}\nvolumes: {data: , more: }\n")
		_, err := h.client.CopyVolume(t.Context(), "shop-web", "data", api.CopyVolume{Action: api.CopyMove, Node: "node-1"}, nil)
		const want = `stop what uses them, so that no write is lost, and move them together:
paas ps stop web -a shop-web
paas volumes detach data -a shop-web
paas volumes detach more -a shop-web
paas volumes move data --node node-1 -a shop-web
paas volumes move more --node node-1 -a shop-web
paas volumes attach data /data --process web -a shop-web
paas volumes attach more /more --process web -a shop-web
paas ps start web -a shop-web`
		if e, ok := errors.AsType[*cluster.Error](err); !ok || e.Hint != want {
			t.Errorf("got %#v", err)
		}
	})
}
