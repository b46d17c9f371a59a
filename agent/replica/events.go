package replica

import (
	"context"
	"sync/atomic"
	"time"

	"paas/agent/engine"
	"paas/internal/wait"
)

// watchClock knows since when the engine's events are followed without a gap. The
// zero value: they are not.
type watchClock struct{ since atomic.Pointer[time.Time] }

func (w *watchClock) begin() { at := time.Now(); w.since.Store(&at) }
func (w *watchClock) end()   { w.since.Store(nil) }

// saw reports whether the events were followed at that time and have been since.
func (w *watchClock) saw(at time.Time) bool {
	since := w.since.Load()
	return since != nil && !at.Before(*since)
}

// Watch follows the engine's events, so that an exit is known at once. Losing
// one is harmless: whenever the stream begins, everybody looks again.
func (m *Reconciler) Watch(ctx context.Context) error {
	lost := false
	connected := func() {
		if lost {
			m.log.Info("Docker is reachable again")
		}
		lost = false
		m.shared.watched.begin()
		m.inspectAll()
	}
	for {
		err := m.shared.runtime.Engine.Watch(ctx, connected, m.inspect)
		m.shared.watched.end()
		if ctx.Err() != nil {
			return nil
		}
		if !lost {
			m.log.Warn("Docker is unreachable; replicas keep their last state until it is back", "err", err)
		}
		lost = true
		if wait.Sleep(ctx, engine.WatchRetry) != nil {
			return nil
		}
	}
}
