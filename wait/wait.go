package wait

import (
	"context"
	"math/rand/v2"
	"time"
)

// Sleep waits for d. It returns ctx's error if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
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
