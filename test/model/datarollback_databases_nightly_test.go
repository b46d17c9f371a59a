//go:build slow && nightly

package model

import (
	"fmt"
	"slices"
	"testing"

	"paas/api"
	"paas/api/mesh"
	"paas/server/servertest"
)

func TestADataRollbackSurvivesALeaderChangeBetweenItsSteps(t *testing.T) {
	for entries, last := 0, 0; entries <= last; entries += 3 {
		servertest.RunInBubble(t, fmt.Sprint(entries), func(t *testing.T) {
			m := newMigrated(t, threeServers, "ok")
			m.takeStarted()
			undo, err := m.swapData("blog", api.DataRollback{}, entries)
			m.must(err, m.wantContent("db", m.good))
			if entries == 0 {
				last = m.entries
			}
			if slices.ContainsFunc(m.takeStarted(), func(a mesh.Assignment) bool { return a.App == "blog" && a.Release != 4 }) {
				t.Error("the newer code was started again")
			}
			m.must(servertest.ErrorOf(m.swapData("blog", undo, entries)), m.wantContent("db", m.bad), m.settle())
		})
	}
}
