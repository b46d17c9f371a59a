package control

import (
	"context"
	"slices"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control/appcache"
)

// ForEachApp runs one worker for each app that meets a condition. It cancels a worker when its app no longer does, or
// ctx is done. meets may depend only on the app's own records; see cluster.Diff.ChangedApps.
func ForEachApp(
	ctx context.Context, c *Plane, meets func(*cluster.State, *cluster.App) bool, work func(context.Context, cluster.AppName),
) error {
	apps := appcache.New(func(st *cluster.State, app *cluster.App) (cluster.AppName, bool) {
		return app.Name, meets(st, app)
	})
	changed := func(d cluster.Diff) bool { return len(d.ChangedApps()) > 0 }
	names := func(st *cluster.State) []cluster.AppName { return slices.Collect(apps.Values(st)) }
	return ForEach(ctx, c, changed, names, work)
}

// ForEach runs one worker for each key in the state. It cancels a worker when its key disappears or ctx is done.
// It calls keys only if changed reports that their records were written.
func ForEach[K comparable](
	ctx context.Context, c *Plane, changed func(cluster.Diff) bool, keys func(*cluster.State) []K,
	work func(context.Context, K),
) error {
	return ForEachAfter(ctx, c, 50*time.Millisecond, changed, keys, work)
}

// ForEachAfter is ForEach with another pause after each change, in which further changes can gather.
func ForEachAfter[K comparable](
	ctx context.Context, c *Plane, pause time.Duration, changed func(cluster.Diff) bool, keys func(*cluster.State) []K,
	work func(context.Context, K),
) error {
	var all sync.WaitGroup
	defer all.Wait()
	var last []K
	var seen *cluster.State
	running := map[K]context.CancelFunc{}
	reconcile := func(now []K) {
		if slices.Equal(now, last) {
			return
		}
		wanted := map[K]bool{}
		for _, key := range now {
			wanted[key] = true
			if running[key] == nil {
				own, cancel := context.WithCancel(ctx)
				running[key] = cancel
				all.Go(func() { work(own, key) })
			}
		}
		for _, key := range last {
			if cancel := running[key]; cancel != nil && !wanted[key] {
				cancel()
				delete(running, key)
			}
		}
		last = now
	}
	for {
		st := c.Store.State()
		if changed(st.Since(seen)) {
			reconcile(keys(st))
		}
		seen = st
		if c.AwaitChange(ctx, st, time.Hour) != nil || wait.Sleep(ctx, pause) != nil {
			return nil
		}
	}
}

// ServicesWith returns a condition for ForEachApp that selects the deployed databases for which meets is true.
func ServicesWith(meets func(*cluster.App) bool) func(*cluster.State, *cluster.App) bool {
	return func(_ *cluster.State, app *cluster.App) bool {
		return app.Service != nil && app.Current != 0 && !app.Destroying && meets(app)
	}
}

// UntilApp is like Until, but calls done again only when a record of the given app has changed.
func (p *Plane) UntilApp(ctx context.Context, app cluster.AppName, done func(*cluster.State) bool) error {
	for {
		st := p.Store.State()
		if done(st) {
			return nil
		}
		if !wait.For(ctx, p.Store.AppChanged(st, app)) {
			return context.Cause(ctx)
		}
	}
}
