package observe

import (
	"context"

	"paas/api"
	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
)

// eventService serves the events in the cluster state.
type eventService struct{ *control.Plane }

func (s *eventService) ListEvents(ctx context.Context, q api.EventQuery) (p paging.Page[cluster.Event], err error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return p, err
	}
	sees := eventFilter(ctx, q.App)
	var visible []*cluster.Event
	for e := range st.EventsSince(0) {
		if sees(st, e) {
			visible = append(visible, e)
		}
	}
	if q.App != "" && len(visible) == 0 { // a destroyed app has events, so this name may be a typo
		if _, _, err := s.FindApp(ctx, q.App); err != nil {
			return p, err
		}
	}
	page, err := q.SelectPointers(visible)
	return paging.Map(page, func(e *cluster.Event) cluster.Event { return redacted(ctx, e) }), err
}

// FollowEvents implements api.EventService.
func (s *eventService) FollowEvents(ctx context.Context, app cluster.AppName, since uint64, send func(cluster.Event) error) error {
	sees := eventFilter(ctx, app)
	for {
		st := s.Store.State()
		if gap, ok := gapAfter(st, since); ok { // a slow reader can fall behind at any time
			if err := send(gap); err != nil {
				return err
			}
		}
		for e := range st.EventsSince(since) {
			since = e.Index
			if !sees(st, e) {
				continue
			}
			if err := send(redacted(ctx, e)); err != nil {
				return err
			}
		}
		since = max(since, st.Index())
		if !wait.For(ctx, s.Store.Changed(st.Index())) {
			return context.Cause(ctx)
		}
	}
}

// gapAfter returns a "gap" event if events after the index since may have been dropped. Events are dropped only once the
// state holds KeptEvents, and the oldest one may be the last of several with its index.
func gapAfter(st *cluster.State, since uint64) (cluster.Event, bool) {
	n, oldest := 0, cluster.Event{}
	for e := range st.EventsSince(0) {
		if e.Index <= since {
			return cluster.Event{}, false
		}
		if n == 0 {
			oldest = *e
		}
		n++
	}
	if since == 0 || n < cluster.KeptEvents {
		return cluster.Event{}, false
	}
	return cluster.Event{Index: since, At: oldest.At, Actor: "paas", Action: "gap",
		Text: "older events are no longer stored"}, true
}

// eventFilter returns a function that reports whether the caller has asked for an event, and may see it.
func eventFilter(ctx context.Context, app cluster.AppName) func(*cluster.State, *cluster.Event) bool {
	actor := rest.ActorFrom(ctx)
	everywhere := actor.May(cluster.RoleViewer, "")
	return func(st *cluster.State, e *cluster.Event) bool {
		return (app == "" || e.App == app) && (everywhere || actor.May(cluster.RoleViewer, e.App) && !inherited(st, e))
	}
}

// inherited reports whether e belongs to a destroyed app of the same name. Older servers left such events under the name.
func inherited(st *cluster.State, e *cluster.Event) bool {
	app, err := st.App(e.App)
	return err == nil && e.At.Before(app.CreatedAt)
}

// redacted returns a copy of e for the caller. Only operators see the source address.
func redacted(ctx context.Context, e *cluster.Event) cluster.Event {
	told := *e
	if !rest.ActorFrom(ctx).May(cluster.RoleOperator, "") {
		told.Source = ""
	}
	return told
}
