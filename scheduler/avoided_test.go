package scheduler

import (
	"testing"
	"time"

	"paas/cluster"
)

func TestAvoidedNodeIsReportedUntilItIsTriedAgain(t *testing.T) {
	for _, way := range ways {
		t.Run(way.String(), func(t *testing.T) {
			s, app := withSpareNode(t)
			avoided := func() []Avoidance { return Avoided(s.state, s.state.LookupApp(app), s.now) }
			s.balk["b1"] = way
			s.scale(app, "web", 2)
			s.healthyWithin(2, patience(way))
			s.tick(100 * time.Millisecond)
			got := avoided()
			if len(got) != 1 || got[0].Node.ID != "b1" || !got[0].ZoneEmpty || got[0].Until.IsZero() {
				t.Fatalf("got %+v\n%s", got, s.dump())
			}
			s.balk = map[cluster.NodeID]cluster.AllocationState{}
			for s.where(app)["b1"] == 0 && s.now.Before(got[0].Until.Add(time.Hour)) {
				s.tick(5 * time.Second)
			}
			if late := s.now.Sub(got[0].Until); late < 0 || late > time.Minute || avoided() != nil {
				t.Errorf("the node was tried %s after the announced time; still avoided: %+v", late, avoided())
			}
		})
	}
}
