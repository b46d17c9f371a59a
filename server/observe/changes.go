package observe

import (
	"context"
	"slices"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
)

// changesInterval is the minimum time between two change messages. A deployment changes the state many times a second,
// and each message makes clients reload.
const changesInterval = 200 * time.Millisecond

// changeService streams which apps have changed.
type changeService struct{ *control.Plane }

func (s *changeService) FollowChanges(ctx context.Context, since uint64, send func(cluster.Changes) error) error {
	actor := rest.ActorFrom(ctx)
	seen := s.Store.State()
	if err := send(cluster.Changes{Index: seen.Index(), All: seen.Index() != since}); err != nil {
		return err
	}
	for {
		if !wait.For(ctx, s.Store.Changed(seen.Index())) {
			return context.Cause(ctx)
		}
		now := s.Store.State()
		c := visibleChanges(cluster.ChangesBetween(seen, now), actor)
		seen = now
		if c.Empty() {
			continue
		}
		if err := send(c); err != nil {
			return err
		}
		if err := wait.Sleep(ctx, changesInterval); err != nil {
			return err
		}
	}
}

// visibleChanges returns the part of c that the actor may see.
func visibleChanges(c cluster.Changes, actor rest.Actor) cluster.Changes {
	c.Apps = slices.DeleteFunc(c.Apps, func(a cluster.AppName) bool { return !actor.May(cluster.RoleViewer, a) })
	c.Cluster = c.Cluster && actor.May(cluster.RoleViewer, "")
	return c
}
