package tables

import (
	"context"
	"strconv"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
)

func (r *Reader) DatabaseActivity(ctx context.Context, app cluster.AppName) (*api.DatabaseActivity, error) {
	t, err := r.open(ctx, app, "")
	if err != nil {
		return nil, err
	}
	sessions, err := t.inspect(ctx, t.Sessions)
	if err != nil {
		return nil, err
	}
	all := &api.DatabaseActivity{}
	for _, x := range sessions {
		s := api.DatabaseSession{ID: uint64(x.number(0)), State: x.text(1), Age: time.Duration(x.number(2)) * time.Second, SQL: x.text(3),
			Waiting: x.number(4) > 0, Locks: x.text(6)}
		for field := range strings.FieldsSeq(x.text(5)) {
			if id, err := strconv.ParseUint(field, 10, 64); err == nil {
				s.BlockedBy = append(s.BlockedBy, id)
			}
		}
		all.Sessions = append(all.Sessions, s)
	}
	queries, err := t.inspect(ctx, t.SlowQueries)
	duration := func(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }
	for _, x := range queries {
		all.Queries = append(all.Queries, api.SlowQuery{SQL: x.text(0), Calls: int64(x.number(1)), Total: duration(x.number(2)),
			Slowest: duration(x.number(3))})
	}
	return all, err
}

func (r *Reader) CancelSession(ctx context.Context, app cluster.AppName, session uint64) error {
	t, err := r.open(ctx, app, "")
	if err == nil {
		err = t.record(ctx, "data.cancelled", "cancellation of session %d requested", session)
	}
	if err != nil {
		return err
	}
	found, err := t.inspect(ctx, t.Cancel(session))
	switch {
	case err != nil:
	case len(found) == 0:
		err = cluster.NotFound("sql", "%s has no session %d", app, session).Because("it may have ended meanwhile").
			WithFix("list the sessions", "paas databases locks %s", app)
	case found[0].text(0) != "":
		_, err = t.inspect(ctx, found[0].text(0))
	}
	return err
}
