package tcp

import (
	"sync"

	"paas/cluster"
)

// Limiter shares a number of connections among apps. An app gets another one only while it has fewer than are free. So
// one app gets at most half, a second one half of the rest, and an app without connections gets the last.
// It is safe for concurrent use.
type Limiter struct {
	mu   sync.Mutex
	free int
	open map[cluster.AppName]int
}

// NewLimiter returns a Limiter for total connections.
func NewLimiter(total int) *Limiter { return &Limiter{free: total, open: map[cluster.AppName]int{}} }

// Acquire counts a connection of app, and reports false if the limit does not allow it.
func (l *Limiter) Acquire(app cluster.AppName) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open[app] >= l.free {
		return false
	}
	l.open[app]++
	l.free--
	return true
}

// Release undoes a successful Acquire.
func (l *Limiter) Release(app cluster.AppName) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.free++
	l.open[app]--
	if l.open[app] == 0 {
		delete(l.open, app)
	}
}
