package server

import (
	"strings"
	"testing"
	"time"

	"paas/api"
)

func TestApplyKeepsTheMountOfAManualJob(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const file = `
services:
  web: {image: "web:1", ports: ["3000"], volumes: ["data:/data"]}
volumes: {data: {}, more: {}}
`
		h := newHost(t)
		h.apply(file)
		if _, err := h.client.SetJob(t.Context(), "shop-web", "report", api.SetJob{Command: "exit 0", Cron: "@yearly"}); err != nil {
			t.Fatal(err)
		}
		passTime(time.Minute)
		attach := api.AttachVolume{Process: "report", Path: "/data", Share: true}
		if _, err := h.client.AttachVolume(t.Context(), "shop-web", "data", attach); err != nil {
			t.Fatal(err)
		}
		h.wantPlan(file, "!moves", "!restart", "!its data is kept")
		for _, next := range []string{file, strings.Replace(file, "web:1", "web:2", 1),
			strings.Replace(file, `"data:/`, `"more:/more", "data:/`, 1)} {
			h.apply(next)
			if got := h.server.Store.State().MountsOf("shop-web", "report"); len(got) != 1 || got[0].Volume.Name != "data" {
				t.Fatalf("the job has the mounts %+v after applying %s", got, next)
			}
		}
	})
}
