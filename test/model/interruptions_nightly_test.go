//go:build slow && nightly

package model

import (
	"testing"

	"paas/server/servertest"
)

// Each operation is repeated with a leader change after its first entry in the log, after its second, and so on.
func TestModelProjectsSurviveALeaderChangeAfterEachEntry(t *testing.T) {
	for name, c := range map[string]struct{ before, each string }{
		"clone":    {"restart @shop/web", "clone @shop/web %d"},
		"promote":  {"clone @shop/web", "promote a project @shop/web %d"},
		"share":    {"clone @shop/web", "share a variable @shop/web %d"},
		"commit":   {"push a commit @site/web", "push a commit @site/web %d"},
		"rehearse": {"deploy @blog", "rehearse in a task @blog %d"},
		"approve":  {"push a commit @site/web", "approve the commit @site/web %d"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, modelCluster{servers: 3, memoryBytes: roomyNode}, func(m *model) {
				m.mustRun(c.before+"; "+c.each, 1)
				total := m.entries
				for entries := 1; entries <= total; entries++ {
					m.mustRun(c.each, 2*entries+1) // these operations change the leader after n/2 entries
				}
				t.Logf("%d leader changes", total)
			})
		})
	}
}

// TestModelUpdatesSurviveLeaderChanges interrupts an update after each of its changes of the state. Each
// kind of update meets each kind of leader change at each point.
func TestModelUpdatesSurviveLeaderChanges(t *testing.T) {
	for round := range 4 {
		inWorld(t, modelCluster{servers: 3}, func(m *model) {
			update := func(kind, at int) { m.mustRun("open a window @shop/web %d", kind+2*patchKinds*at) }
			update(patchWithoutBackup+round%2*patchKinds, 1+round%2)
			for at := 1; at <= 14; at++ {
				update(servertest.Pick([]int{goodPatch, crashingPatch, goodPatch + patchKinds, crashingPatch + patchKinds}, at+round), at)
			}
			m.mustRun("apply @shop/web")
		})
	}
}

func TestModelMovesSurviveALeaderChangeAfterEachEntry(t *testing.T) {
	inWorld(t, modelCluster{servers: 3, memoryBytes: roomyNode}, func(m *model) {
		m.mustRun("move two volumes @shop/web")
		for entries := range m.entries {
			m.mustRun("move two volumes @shop/web %d", 2*(entries+1))
		}
	})
}
