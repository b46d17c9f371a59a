package projects_test

import (
	"strings"
	"testing"

	"paas/server/servertest"
)

func TestAPlanChecksADatabaseWithItsRecipe(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Agent.Disk.With(func() { h.Agent.Disk.Dump = "empty" }) // makes the stub run database scripts
		const file = `services:
  orders: {x-paas: {managed: {kind: mysql, plan: small}}}
  db: {x-paas: {managed: {kind: postgres, plan: tiny, extensions: [pool]}}}`
		h.Must(h.ApplySteps(h.Translate(file), 1000))
		h.WantPlan(strings.Replace(file, "small", "tiny", 1), "too small for MySQL")
		h.WantPlan(strings.Replace(file, "pool", "pool, postgis", 1), "it lacks postgis")
		h.WantNoChanges(file)
	})
}
