package integration

import (
	"context"
	"testing"

	"paas/cluster"
	"paas/server/servertest"
)

func TestEventsFollow(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx, cancel := context.WithTimeout(t.Context(), servertest.LongEnough)
		defer cancel()
		h.CreateApp("blog")
		seen := make(chan cluster.Event, 64)
		done := make(chan error, 1)
		go func() {
			done <- h.Client.FollowEvents(ctx, "", 0, func(e cluster.Event) error { seen <- e; return nil })
		}()
		want := func(action string) cluster.Event {
			for {
				select {
				case e := <-seen:
					if e.Action == action {
						return e
					}
				case <-ctx.Done():
					t.Fatalf("no event %s", action)
				}
			}
		}
		first := want("app.created")
		h.CreateApp("shop")
		if e := want("app.created"); e.App != "shop" || e.Actor != "tester" || e.Index <= first.Index {
			t.Errorf("event: %+v", e)
		}
		cancel()
		<-done
	})
}
