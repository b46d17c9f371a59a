package builder

import (
	"context"
	"slices"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// Each push adds new results of the steps that follow the copy of the source, and later builds rarely use them again.
// Without a limit on their number, the cache would grow with every push until its records are old enough to expire.

const (
	// resultsPerStep is how many results of one step stay in the cache for an app.
	resultsPerStep = 5
	// supersededDelay is the time between a build and the deletion of the results that it has superseded.
	supersededDelay = time.Minute
)

// pruneSupersededAfterBuilds calls pruneSuperseded after builds, until ctx ends.
func (b *Builder) pruneSupersededAfterBuilds(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-b.cacheGrew:
		}
		if wait.Sleep(ctx, supersededDelay) != nil {
			return
		}
		if err := b.pruneSuperseded(ctx); err != nil && ctx.Err() == nil {
			b.logger.Warn("build cache not pruned; will retry after the next build", "err", err)
		}
	}
}

// pruneSuperseded deletes all but the most recently used results of each step of each app.
func (b *Builder) pruneSuperseded(ctx context.Context) error {
	if b.limits().CacheAge < 0 {
		return nil
	}
	builds, err := b.cacheUses.update(func(all []period) []period { return all })
	if err != nil {
		return err
	}
	// These are the results of steps and the copies of build contexts. Listing a cache mount would lock it, and a build
	// that starts meanwhile would get an empty one.
	records, err := b.engine.cacheRecords(ctx, "type==regular", "type==source.local")
	if err != nil {
		return err
	}
	_, err = b.deleteCacheRecords(ctx, superseded(records, builds), 0)
	return err
}

// superseded returns the IDs of the records for whose step resultsPerStep later builds of the same app have other results.
// A record that was last used while several apps were building must be superseded for all of them.
func superseded(records map[string]cacheRecord, builds []period) (ids []string) {
	type appStep struct {
		app  cluster.AppKey
		step string
	}
	users := map[string][]period{}       // the builds that may have been the last to use a record
	results := map[appStep][]time.Time{} // when the builds began that have a result of a step
	for id, r := range records {
		for _, p := range builds {
			if r.step == "" || !p.contains(r.used) {
				continue
			}
			users[id] = append(users[id], p)
			key := appStep{p.App, r.step}
			if !slices.Contains(results[key], p.From) {
				results[key] = append(results[key], p.From)
			}
		}
	}
	for id, candidates := range users {
		needs := func(p period) bool {
			later := 0
			for _, began := range results[appStep{p.App, records[id].step}] {
				if began.After(records[id].used) {
					later++
				}
			}
			return p.App == "" || later < resultsPerStep
		}
		if !slices.ContainsFunc(candidates, needs) {
			ids = append(ids, id)
		}
	}
	return ids
}
