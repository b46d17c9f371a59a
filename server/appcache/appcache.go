package appcache

import (
	"iter"

	"paas/cluster"
)

// Cache holds a value for some of the apps. It is not safe for concurrent use.
type Cache[T any] struct {
	compute func(*cluster.State, *cluster.App) (T, bool)
	state   *cluster.State
	entries []entry[T] // sorted by app
}

type entry[T any] struct {
	app   cluster.AppName
	value T
}

// New returns an empty Cache. compute returns the value of an app, or false if it has none. It may read only the app's
// own records: those that cluster.Diff.ChangedApps covers.
func New[T any](compute func(*cluster.State, *cluster.App) (T, bool)) *Cache[T] {
	return &Cache[T]{compute: compute}
}

// Values yields the values for st in the order of the apps' names. It computes only those of the apps that changed
// since the previous call.
func (c *Cache[T]) Values(st *cluster.State) iter.Seq[T] {
	if st != c.state {
		c.update(st)
	}
	entries := c.entries
	return func(yield func(T) bool) {
		for _, e := range entries {
			if !yield(e.value) {
				return
			}
		}
	}
}

func (c *Cache[T]) update(st *cluster.State) {
	changed := st.Since(c.state).ChangedApps()
	if c.state = st; len(changed) == 0 {
		return
	}
	old, next := c.entries, make([]entry[T], 0, len(c.entries))
	for app := range st.Apps() {
		for len(old) > 0 && old[0].app < app.Name {
			old = old[1:]
		}
		if !changed[app.Name] {
			if len(old) > 0 && old[0].app == app.Name {
				next = append(next, old[0])
			}
		} else if value, ok := c.compute(st, app); ok {
			next = append(next, entry[T]{app.Name, value})
		}
	}
	c.entries = next
}
