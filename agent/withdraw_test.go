package agent

import (
	"testing"

	"paas/cluster"
)

func TestTheLastRouterKeepsItsTrafficDuringADrain(t *testing.T) {
	for other, want := range map[cluster.Member]bool{
		{ID: "b", Router: true}: true, {ID: "b", Router: true, Draining: true}: false, {ID: "b"}: false,
	} {
		r := &cluster.Roster{Members: []cluster.Member{{ID: "a", Router: true, Draining: true}, other}}
		if got := drainsTraffic(r, "a"); got != want || drainsTraffic(r, "b") {
			t.Errorf("next to %+v: got %t", other, got)
		}
	}
}
