package store

import (
	"context"
	"errors"
	"sync/atomic"

	"paas/cluster"
)

// Trail records the outcomes of the reads and proposals of one operation, so that the operation can be retried on
// another server if it had no effect here. The zero value is ready to use. It is safe for concurrent use.
type Trail struct {
	changed atomic.Bool // something was committed, or may have been
	refused atomic.Bool // this server was not the leader
}

// Repeatable reports whether this server refused the operation because it is not the leader, and nothing was changed
// before that.
func (t *Trail) Repeatable() bool { return t.refused.Load() && !t.changed.Load() }

type trailKey struct{}

// WithTrail returns a context whose reads and proposals are recorded in t.
func WithTrail(ctx context.Context, t *Trail) context.Context {
	return context.WithValue(ctx, trailKey{}, t)
}

// RecordRefusal records in ctx's Trail that the caller has omitted a proposal because its term as leader has ended.
func RecordRefusal(ctx context.Context) {
	if t, ok := ctx.Value(trailKey{}).(*Trail); ok {
		t.refused.Store(true)
	}
}

// recordResult records the result of a proposal in ctx's Trail, or of a read if changes is false.
func recordResult(ctx context.Context, err error, changes bool) {
	t, ok := ctx.Value(trailKey{}).(*Trail)
	if !ok {
		return
	}
	var e *cluster.Error
	switch {
	case errors.As(err, &e) && (e.Code == codeNotLeader || e.Code == codeNotRead):
		t.refused.Store(true)
	case changes && (err == nil || e != nil && e.Code == codeOutcomeUnknown):
		t.changed.Store(true)
	}
}
