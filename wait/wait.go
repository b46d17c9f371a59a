package wait

import (
	"context"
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

// Tick returns a channel that receives once, at the next multiple of d. Frequent loops use it so that they wake the
// process together: in an idle one, waking up costs more than their work. Do not use it to send to other nodes, which
// would all send at the same time.
func Tick(d time.Duration) <-chan time.Time {
	left := d - time.Duration(time.Now().UnixNano())%d
	if left < d/10 { // the wall clock may be slightly behind the previous timer
		left += d
	}
	return time.After(left)
}

// Backoff returns the delay after a number of consecutive failures, at least 1: 100 ms, doubling up to 5 s.
func Backoff(failures int) time.Duration {
	return min(100*time.Millisecond<<min(failures-1, 6), 5*time.Second)
}

// Notify leaves a signal in c, a channel of capacity 1, unless one is pending. It never blocks.
func Notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
