package wait

import (
	"cmp"
	"context"
	"iter"
	"time"
)

// Delay returns the delay after a number of consecutive failures: first for up to 1, and then twice as much for each
// further one, up to limit. It is pure, so decisions can use it.
func Delay(first, limit time.Duration, failures int) time.Duration {
	if doublings := max(failures-1, 0); first <= limit>>doublings {
		return first << doublings
	}
	return limit
}

// Backoff counts consecutive failures for Delay. It is not safe for concurrent use.
type Backoff struct {
	First    time.Duration // 0 means 100 ms
	Limit    time.Duration // 0 means 5 s
	failures int
}

// Next counts a failure, and returns the delay before the next attempt.
func (b *Backoff) Next() time.Duration {
	b.failures++
	return Delay(cmp.Or(b.First, 100*time.Millisecond), cmp.Or(b.Limit, 5*time.Second), b.failures)
}

// Reset records a success.
func (b *Backoff) Reset() { b.failures = 0 }

// After records the result of an attempt, for a loop that selects. It returns a channel that receives when the retry
// is due, or nil after a success.
func (b *Backoff) After(failed bool) <-chan time.Time {
	if !failed {
		b.Reset()
		return nil
	}
	return time.After(b.Next())
}

// Attempts yields 1 immediately, and each further number after the delay of a zero Backoff, until ctx ends. The caller
// leaves the loop when it succeeds or gives up.
func Attempts(ctx context.Context) iter.Seq[int] {
	return func(yield func(int) bool) {
		var b Backoff
		for yield(b.failures+1) && Sleep(ctx, b.Next()) == nil {
		}
	}
}

// Loop calls pass until ctx ends. A pass does its work and then waits for more. After an error, Loop calls report and
// backs off as Attempts does. It ignores errors after the end of ctx.
func Loop(ctx context.Context, pass func() error, report func(error)) {
	for ctx.Err() == nil {
		for range Attempts(ctx) {
			err := pass()
			if err == nil || ctx.Err() != nil {
				break
			}
			report(err)
		}
	}
}
