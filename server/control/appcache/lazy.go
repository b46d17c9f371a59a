package appcache

import (
	"sync"

	"paas/cluster"
)

// Lazy is like Cache, but computes an app's value only on demand, which suits requests for one page of a list. The zero
// Lazy is empty. It is safe for concurrent use.
type Lazy[T any] struct {
	mu     sync.Mutex
	state  *cluster.State        // guarded by mu
	values map[cluster.AppName]T // valid in state; guarded by mu
}

// At returns a function that returns the value of an app in st. compute must be the same in all calls, and may read
// only the state that cluster.Diff.AffectedApps covers.
func (c *Lazy[T]) At(st *cluster.State, compute func(*cluster.State, *cluster.App) T) func(*cluster.App) T {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state == nil {
		c.values = map[cluster.AppName]T{}
	} else {
		for name := range st.Since(c.state).AffectedApps() {
			delete(c.values, name)
		}
	}
	c.state = st
	return func(app *cluster.App) T {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.state != st { // a concurrent request has read another state
			return compute(st, app)
		}
		v, ok := c.values[app.Name]
		if !ok {
			v = compute(st, app)
			c.values[app.Name] = v
		}
		return v
	}
}
