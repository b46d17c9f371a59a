package dnsprovider

import (
	"context"
	"time"

	"paas/internal/wait"
)

// The pace of a Limiter. It uses at most about half of the strictest quota, and leaves the rest to certificates and to the
// account's other users: Route 53 allows 5 requests per second, DigitalOcean 250 per minute, and Hetzner 3,600 per hour.
const (
	minRequestGap   = 250 * time.Millisecond
	requestInterval = 2 * time.Second
	requestBurst    = 100
)

// Limiter paces the requests to a provider's API. The zero value is ready, and a nil one never waits. It is not safe for
// concurrent use.
type Limiter struct {
	last time.Time
	// paid is the time by which the requests so far would have been sent at requestInterval.
	paid time.Time
}

func (l *Limiter) wait(ctx context.Context) error {
	if l == nil {
		return nil
	}
	delay := max(time.Until(l.last.Add(minRequestGap)), time.Until(l.paid.Add(-(requestBurst-1)*requestInterval)))
	if err := wait.Sleep(ctx, max(delay, 0)); err != nil {
		return err
	}
	if l.last = time.Now(); l.paid.Before(l.last) {
		l.paid = l.last
	}
	l.paid = l.paid.Add(requestInterval)
	return nil
}
