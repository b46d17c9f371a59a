package store

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"paas/cluster"
)

// view publishes the newest state to any number of readers and watchers.
type view struct {
	newest atomic.Pointer[cluster.State]
	logger *slog.Logger

	mu sync.Mutex
	// waiting holds one channel for all who wait for an index above the key;
	// publish closes it. Most wait for the newest index: the map has few keys.
	waiting map[uint64]chan struct{}
	// byApp holds one channel for all who wait for the next change of an app.
	byApp map[cluster.AppName]chan struct{}
}

func newView(logger *slog.Logger) *view {
	v := &view{waiting: map[uint64]chan struct{}{}, byApp: map[cluster.AppName]chan struct{}{}, logger: logger}
	v.newest.Store(&cluster.State{})
	return v
}

func (v *view) state() *cluster.State { return v.newest.Load() }

// publish makes s the newest state and wakes those who waited for it.
func (v *view) publish(s *cluster.State) {
	old := v.newest.Swap(s)
	if old == s {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for after, ch := range v.waiting {
		if s.Index() > after {
			close(ch)
			delete(v.waiting, after)
		}
	}
	if len(v.byApp) == 0 {
		return
	}
	for app := range s.Since(old).ChangedApps() {
		if ch := v.byApp[app]; ch != nil {
			close(ch)
			delete(v.byApp, app)
		}
	}
}

// changed returns a channel that is closed once the state's index is above after.
func (v *view) changed(after uint64) <-chan struct{} {
	v.mu.Lock()
	defer v.mu.Unlock()
	// Under the lock: publish stores first and locks then, so either the new state
	// is seen here or publish finds the channel.
	if v.state().Index() > after {
		ch := make(chan struct{})
		close(ch)
		return ch
	}
	ch, ok := v.waiting[after]
	if !ok {
		ch = make(chan struct{})
		v.waiting[after] = ch
	}
	return ch
}

// AppChanged returns a channel that is closed once a record of app differs from since, which is a state of this store.
// It may also be closed without that. Unlike Changed, it is cheap for thousands of waiters.
func (s *Store) AppChanged(since *cluster.State, app cluster.AppName) <-chan struct{} {
	return s.view.appChanged(since, app)
}

func (v *view) appChanged(since *cluster.State, app cluster.AppName) <-chan struct{} {
	v.mu.Lock() // as in changed
	defer v.mu.Unlock()
	if now := v.state(); now != since && now.Since(since).ChangedApps()[app] {
		ch := make(chan struct{})
		close(ch)
		return ch
	}
	if v.byApp[app] == nil {
		v.byApp[app] = make(chan struct{})
	}
	return v.byApp[app]
}
