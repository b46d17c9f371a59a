package wait

import (
	"context"
	"math/rand/v2"
	"time"
)

// For waits until c receives or is closed. It reports false if ctx ends first.
func For[T any](ctx context.Context, c <-chan T) bool {
	select {
	case <-c:
		return true
	case <-ctx.Done():
		return false
	}
}

// Sleep waits for d. It returns ctx's error if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	if !For(ctx, time.After(d)) {
		return ctx.Err()
	}
	return nil
}

// Every yields once per interval, first after one interval, until ctx ends. A slow loop skips ticks.
func Every(ctx context.Context, interval time.Duration) func(yield func() bool) {
	return func(yield func() bool) {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for For(ctx, tick.C) && yield() {
		}
	}
}

// phase shifts all ticks of the process. It is 0 in tests, which keeps them deterministic.
var phase time.Duration

// StaggerTicks gives the process a random phase, so that nodes with synchronized clocks do not all send at the same
// time. It must be called before the first Tick.
func StaggerTicks() { phase = rand.N(time.Minute) }

// Tick returns a channel that receives once, at the next multiple of d. Frequent loops use it so that they wake the
// process together: in an idle one, waking up costs more than their work.
func Tick(d time.Duration) <-chan time.Time {
	left := d - (time.Duration(time.Now().UnixNano())-phase)%d
	if left < d/10 { // the wall clock may be slightly behind the previous timer
		left += d
	}
	return time.After(left)
}

// Notify leaves a signal in c, a channel of capacity 1, unless one is pending. It never blocks.
func Notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
