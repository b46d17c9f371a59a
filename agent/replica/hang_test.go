package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine/enginetest"
)

func TestAHungContainerIsReplacedOnceWithoutItsFullGrace(t *testing.T) {
	inBubble(t, func(n *node) {
		a := enginetest.Assignment("a-1", enginetest.IgnoreTERM()...)
		a.Process.StopGrace = time.Hour
		n.begin(enginetest.SetOf(a))
		defer n.stop()
		time.Sleep(time.Minute)
		a.Hung = "c1"
		n.m.Assign(enginetest.SetOf(a))
		for _, pause := range []time.Duration{8 * time.Second, time.Minute} {
			time.Sleep(pause)
			synctest.Wait()
			if o := n.last().Observation; o.ContainerID != "c2" || o.Restarts != 1 || o.Bad() || o.Reason == "" {
				t.Errorf("after %s: %+v", pause, o)
			}
		}
	})
}
