package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/server/control"
	"paas/store/command"
)

func TestARollbackKeepsTheMountOfAJob(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const file = "services: {web: {image: app, volumes: ['one:/data']}}"
		h.apply(file)
		h.change(h.client.SetJob(t.Context(), "shop-web", "report", api.SetJob{Command: "exit 0", Cron: "@yearly"}))
		h.propose(command.AttachVolume{By: control.Platform(), App: "shop-web", Name: "one", Process: "report", Path: "/data", Share: true})
		for _, added := range []string{"", ", 'two:/more'"} { // a change of the mounts records the earlier ones
			h.apply(strings.Replace(file, "']", "'"+added+"], command: other", 1))
			h.change(h.client.Rollback(t.Context(), "shop-web", api.Rollback{To: 1}))
			if got := h.server.Store.State().MountsOf("shop-web", "report"); len(got) != 1 {
				t.Errorf("the job has the mounts %v", got)
			}
		}
	})
}

func TestACloneGetsItsOwnLoginInASharedVariable(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		h.apply("services:\n  web: {image: app, depends_on: [db]}\n" + committedDatabase)
		h.must(h.share("shop", "QUEUE="+h.configOf("shop-web")["REDIS_URL"]))
		h.clone(api.CloneProject{From: "shop", Environment: "staging", Inherit: []string{"QUEUE"}})
		h.wantConfig("shop-staging-web", "QUEUE="+h.configOf("shop-staging-web")["REDIS_URL"])
	})
}
