package integration

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestAnUpgradeWithALostRowIsShownAsBrokenAndFiresAnAlert(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewLinkedBlog(t)
		step := func(in api.UpgradeService) error {
			return servertest.ErrorOf(h.Client.UpgradeService(t.Context(), "db", in, nil))
		}
		h.Must(step(api.UpgradeService{Action: api.UpgradeBegin, Version: "18"}))
		h.Must(step(api.UpgradeService{Action: api.UpgradeSwitch}))
		h.Agent.Disk.Upgrades.LoseRow()
		h.WantError(step(api.UpgradeService{Action: api.UpgradeFinish}), cluster.KindConflict, "public.items")
		h.Await("the replication is broken", func() bool {
			r := appInfo(h, "db-18").Replication
			return r != nil && r.State == api.ReplicationBroken
		})
		h.Await("the alert fires with the cause", func() bool {
			alerts, err := h.Client.Alerts(t.Context())
			return err == nil && strings.Contains(fmt.Sprint(alerts), "the major upgrade of db-18 is broken: at the last comparison, the table public.items")
		})
	})
}
