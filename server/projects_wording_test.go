package server

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

func TestTheDeploymentsOfAServiceNameItsComposeFile(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithTags(t)
		var said strings.Builder
		for i, keys := range []string{", x-paas: {traffic: {allow: [192.0.2.1]}}", ", mem_limit: 64m"} {
			p := h.translate(fmt.Sprintf("services: {web: {image: 'app:%d', ports: ['80']%s}}", i, keys))
			h.must(h.applySteps(p, 1))
			in := api.ApplyService{Project: p.Name, Service: p.Services[0], IfRelease: h.server.Store.State().LookupApp("shop-web").Latest}
			h.must(errorOf(h.client.ApplyService(t.Context(), "shop-web", in, func(p api.Progress) { fmt.Fprintln(&said, p.Text) })))
			h.propose(command.AdjustProcess{By: control.Platform(), App: "shop-web", Type: "web", Settings: cluster.ManualSettings{MemoryBytes: 128 << 20}})
			h.settle("shop-web")
		}
		events, err := h.client.Events(t.Context(), "shop-web", 100)
		h.must(err)
		for _, e := range events {
			fmt.Fprintln(&said, e.Text)
		}
		contains(t, said.String(), "rules of the Compose file: only from 192.0.2.1/32", "has no traffic rules in the Compose file",
			"in the Compose file replaces the one")
		if strings.Contains(said.String(), "paas.toml") {
			t.Errorf("a message names paas.toml:\n%s", &said)
		}
	})
}
