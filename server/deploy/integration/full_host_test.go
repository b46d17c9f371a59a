package integration

import (
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/servertest"
)

// A host with 1 GiB is filled with 16 replicas of 64 MiB, or with one replica and another app. Neither another replica
// nor the release command fits.
func TestAFullHostTakesADeployWithAReleaseCommand(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		for _, c := range []struct {
			replicas, others int
			told             string
		}{
			{16, 0, "no room for another replica: stopping web.1 first"},
			{1, 15, "no room for a second replica: stopping web.1 first; it is down until the new one is healthy"},
		} {
			h := servertest.NewHost(t)
			for app, n := range map[cluster.AppName]int{"blog": c.replicas, "other": c.others} {
				if n == 0 {
					continue
				}
				h.CreateApp(app)
				h.MustDeploy(app, servertest.Procfile("web: linger gate\n"))
				h.Scale(app, "web", n)
				h.MustSettle(app)
			}
			_, n, err := h.DeployGated("blog", servertest.Procfile("web: ok\nrelease: ok\n"), "no room for", "gate")
			if err != nil {
				t.Fatalf("%v\n%s", err, n)
			}
			if got := strings.Count(n.String(), "no room for"); got != 1 || !strings.Contains(n.String(), c.told) {
				t.Errorf("told %d times, want %q once:\n%s", got, c.told, n)
			}
		}
	})
}
