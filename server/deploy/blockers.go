package deploy

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

const (
	// blockersEvery is the pause between two searches for blocking sessions. Most commands finish before the first.
	blockersEvery = 5 * time.Second
	// blockerRepeat is how long the log does not name the same session again.
	blockerRepeat = time.Minute
)

// BlockersFunc describes the sessions that keep statements waiting in an app's databases. Each description is a sentence,
// under a key that identifies the session.
type BlockersFunc func(context.Context, cluster.AppName) map[string]string

// FindBlockersWith makes the log of a release command show the results of find. Call it before the loops run.
func (d *Deployer) FindBlockersWith(find BlockersFunc) { d.releaser.blockers = find }

// report writes the blocking sessions to log until stop is called. Nothing is written after stop returns.
func (find BlockersFunc) report(ctx context.Context, app cluster.AppName, log io.Writer) (stop func()) {
	if find == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		named := map[string]time.Time{}
		for wait.Sleep(ctx, blockersEvery) == nil {
			found := find(ctx, app)
			for _, session := range slices.Sorted(maps.Keys(found)) {
				if time.Since(named[session]) >= blockerRepeat {
					named[session] = time.Now()
					_, _ = fmt.Fprintf(log, "paas: %s\n", found[session]) // a log accepts every write
				}
			}
		}
	})
	return func() {
		cancel()
		watcher.Wait()
	}
}
