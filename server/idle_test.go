package server_test

import (
	"testing"
	"testing/synctest"
	"time"

	"paas/server/servertest"
)

// TestIdleIsQuiet: a settled server proposes nothing and logs nothing.
func TestIdleIsQuiet(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.MustSettle("blog")
		time.Sleep(time.Minute) // for the last effects of the deploy, and the first evaluation of alerts
		synctest.Wait()
		index, logged := h.Server.Store.State().Index(), len(h.Log.String())
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if now := h.Server.Store.State().Index(); now != index {
			t.Errorf("an idle server changed its state: %d → %d", index, now)
		}
		if now := len(h.Log.String()); now != logged {
			t.Errorf("an idle server logged: %s", h.Log.String()[logged:])
		}
	})
}
