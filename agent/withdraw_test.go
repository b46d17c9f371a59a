package agent

import (
	"context"
	"testing"
	"testing/synctest"

	"paas/cluster"
)

func TestOnlyALiveRouterThatIsNotDrainedCanTakeOver(t *testing.T) {
	responds := func(ctx context.Context, id cluster.NodeID) bool {
		if id == "silent" {
			<-ctx.Done()
		}
		return id != "silent"
	}
	synctest.Test(t, func(t *testing.T) {
		for other, want := range map[cluster.Member]bool{
			{ID: "b", Router: true}: true, {ID: "b", Router: true, Draining: true}: false, {ID: "b"}: false,
		} {
			r := &cluster.Roster{Members: []cluster.Member{{ID: "a", Router: true}, other, {ID: "silent", Router: true}}}
			if got := anyOtherRouter(t.Context(), r, "a", responds); got != want {
				t.Errorf("next to %+v: got %t", other, got)
			}
		}
	})
}
