package control

import (
	"sync"

	"paas/cluster"
)

// AppCache holds a value for each app, and computes it again only after the app's records have changed. The zero
// AppCache is empty. It is safe for concurrent use.
type AppCache[T any] struct {
	mu     sync.Mutex
	state  *cluster.State        // guarded by mu
	values map[cluster.AppName]T // valid in state; guarded by mu
}

// At returns a function that returns the value of an app in st. compute must be the same in all calls, and may read
// only state whose changes cluster.ChangesBetween reports under the app's name.
func (c *AppCache[T]) At(st *cluster.State, compute func(*cluster.State, *cluster.App) T) func(*cluster.App) T {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state == nil {
		c.values = map[cluster.AppName]T{}
	} else {
		for _, name := range cluster.ChangesBetween(c.state, st).Apps {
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
