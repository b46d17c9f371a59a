package observe

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestASlowReaderOfEventsLearnsOfAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		controltest.CreateApp(t, p, "blog")
		ctx, stop := context.WithCancel(control.AsPlatform(t.Context()))
		defer stop()
		var actions []string
		err := (&eventService{p}).FollowEvents(ctx, "blog", 0, func(e cluster.Event) error {
			actions = append(actions, e.Action)
			if len(actions) > 1 {
				stop()
				return ctx.Err()
			}
			for range cluster.KeptEvents + 1 {
				controltest.Propose(t, p, command.Audit{By: command.By{Actor: "paas", At: time.Now()}, Action: "disk.freed", Text: "caches were deleted"})
			}
			return nil
		})
		if !errors.Is(err, context.Canceled) || len(actions) != 2 || actions[1] != "gap" {
			t.Errorf("got %v, %v; want an event and a gap", actions, err)
		}
	})
}
