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
	sees := sight(ctx, q.App)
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
	sees := sight(ctx, app)
	if gap, ok := lost(s.Store.State(), since); ok {
		if err := send(gap); err != nil {
			return err
		}
	}
	for {
		st := s.Store.State()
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

// lost tells of events after since that are not kept any more. The oldest kept
// one follows what was dropped only if the audit is full.
func lost(st *cluster.State, since uint64) (cluster.Event, bool) {
	n, oldest := 0, cluster.Event{}
	for e := range st.EventsSince(0) {
		if n == 0 {
			oldest = *e
		}
		n++
	}
	if since == 0 || n < cluster.KeptEvents || oldest.Index <= since+1 {
		return cluster.Event{}, false
	}
	return cluster.Event{Index: since, At: oldest.At, Actor: "paas", Action: "gap",
		Text: "older events are no longer stored"}, true
}

// sight says which events the caller asked for and may see.
func sight(ctx context.Context, app cluster.AppName) func(*cluster.State, *cluster.Event) bool {
	actor := rest.ActorFrom(ctx)
	everywhere := actor.May(cluster.RoleViewer, "")
	return func(st *cluster.State, e *cluster.Event) bool {
		return (app == "" || e.App == app) && (everywhere || actor.May(cluster.RoleViewer, e.App) && !inherited(st, e))
	}
}

// inherited reports whether e belongs to an earlier app of the same name, which an older server did not tell apart.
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
