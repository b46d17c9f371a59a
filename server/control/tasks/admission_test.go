package tasks

import (
	"testing"
	"testing/synctest"

	"paas/api/rest"
	"paas/cluster"
)

func TestOnlyItsOwnClientGivesUpARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &Manager{}
		a, end := m.admit(rest.WithActor(t.Context(), rest.Actor{Token: "own"}), "task")
		defer end()
		for _, token := range []cluster.TokenID{"other", "own"} {
			err := m.settleAdmission(rest.WithActor(t.Context(), rest.Actor{Token: token}), "task")
			if err != nil || a.decided.Load() != (token == "own") {
				t.Errorf("after a request of %s, given up is %t: %v", token, a.decided.Load(), err)
			}
		}
	})
}

func TestAClientThatReconnectsGetsTheRefusalOfItsTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, refusal := &Manager{}, cluster.Conflict("volume_used", "nothing was restored")
		a, end := m.admit(t.Context(), "task")
		a.decided.Store(true)
		go func() {
			defer end()
			synctest.Wait()
			a.output.Store(&output{refusal: refusal})
		}()
		if _, err := m.WatchTask(t.Context(), "task", 0, nil); err != refusal {
			t.Errorf("WatchTask returns %v", err)
		}
	})
}
