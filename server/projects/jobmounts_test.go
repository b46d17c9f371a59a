package projects_test

import (
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/server/servertest"
)

func TestApplyKeepsTheMountOfAManualJob(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const file = `
services:
  web: {image: "web:1", ports: ["3000"], volumes: ["data:/data"]}
volumes: {data: {}, more: {}}
`
		h := servertest.NewHost(t)
		h.Apply(file)
		if _, err := h.Client.SetJob(t.Context(), "shop-web", "report", api.SetJob{Command: "exit 0", Cron: "@yearly"}); err != nil {
			t.Fatal(err)
		}
		servertest.PassTime(time.Minute)
		attach := api.AttachVolume{Process: "report", Path: "/data", Share: true}
		if _, err := h.Client.AttachVolume(t.Context(), "shop-web", "data", attach); err != nil {
			t.Fatal(err)
		}
		h.WantPlan(file, "!moves", "!restart", "!its data is kept")
		for _, next := range []string{file, strings.Replace(file, "web:1", "web:2", 1),
			strings.Replace(file, `"data:/`, `"more:/more", "data:/`, 1)} {
			h.Apply(next)
			if got := h.Server.Store.State().MountsOf("shop-web", "report"); len(got) != 1 || got[0].Volume.Name != "data" {
				t.Fatalf("the job has the mounts %+v after applying %s", got, next)
			}
		}
	})
}
