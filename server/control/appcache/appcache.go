package appcache

import (
	"cmp"
	"iter"
	"slices"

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

// New returns an empty Cache. compute returns the value of an app, or false if it has none. It may read only the state
// that cluster.Diff.AffectedApps covers.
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

// update never modifies the old entries, which an iterator may still use.
func (c *Cache[T]) update(st *cluster.State) {
	changed := st.Since(c.state).AffectedApps()
	c.state = st
	if len(changed) == 0 {
		return
	}
	next := slices.DeleteFunc(slices.Clone(c.entries), func(e entry[T]) bool { return changed[e.app] })
	for name := range changed {
		if app := st.LookupApp(name); app != nil {
			if value, ok := c.compute(st, app); ok {
				next = append(next, entry[T]{name, value})
			}
		}
	}
	slices.SortFunc(next, func(a, b entry[T]) int { return cmp.Compare(a.app, b.app) })
	c.entries = next
}
