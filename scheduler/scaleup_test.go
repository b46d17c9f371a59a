package scheduler

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestScaleUpDuringARestartFinishes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t)
		zones, room := rapid.IntRange(1, 3).Draw(t, "zones"), rapid.IntRange(2, 5).Draw(t, "room")
		for i := range zones {
			s.node(fmt.Sprint("n", i), fmt.Sprint("z", i), memory(int64(room+rapid.IntRange(0, 3).Draw(t, "extra"))*100))
		}
		before := rapid.IntRange(1, zones*room-1).Draw(t, "before")
		after := rapid.IntRange(before+1, zones*room).Draw(t, "after")
		s.app("blog", formation{"web": before})
		s.deploy("blog", fine, "web")
		s.settle()
		s.restart("blog", "web")
		for range rapid.IntRange(0, 30).Draw(t, "ticks") {
			s.tick(time.Second)
		}
		s.scale("blog", "web", after)
		s.settle()
		restarted := 0
		for a := range s.state.AllocationsOf("blog") {
			if a.Generation == 1 && s.asked(a) {
				restarted++
			}
		}
		if restarted != after {
			t.Fatalf("%d of %d replicas are restarted and serve: %+v\n%s", restarted, after, s.last.Unplaced, s.dump())
		}
	})
}
