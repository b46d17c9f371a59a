package builder

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/docker/docker/api/types/build"
	"github.com/docker/docker/api/types/filters"
	control "github.com/moby/buildkit/api/services/control"
	"google.golang.org/grpc"

	"paas/cluster"
	"paas/internal/atomicfile"
	"paas/internal/wait"
)

// BuildKit does not record whose build made a cache record, but it records when one was last used. The builder keeps
// a journal of its builds, and deletes only records whose last use was during one of them.

// releaseTime is how long after the end of a build the engine may take to release its cache records.
const releaseTime = 2 * time.Second

// period is the time of a build.
type period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// App is empty for the builds of earlier versions.
	App cluster.AppKey `json:"app,omitempty"`
}

func (p period) contains(t time.Time) bool { return !t.Before(p.From) && !t.After(p.To) }

// cacheJournal stores the periods of the builds that may still have cache records.
type cacheJournal struct {
	mu   sync.Mutex
	file string
}

// update changes the periods, and returns the new ones.
func (j *cacheJournal) update(change func([]period) []period) ([]period, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	var all []period
	data, err := os.ReadFile(j.file)
	if err == nil {
		err = json.Unmarshal(data, &all)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read %s: %w", j.file, err)
	}
	changed := change(slices.Clone(all))
	if slices.Equal(all, changed) {
		return all, nil
	}
	if data, err = json.Marshal(changed); err != nil {
		return nil, err
	}
	return changed, atomicfile.Write(j.file, data, 0o600)
}

// recordCacheUse adds a build that ends now to the journal.
func (b *Builder) recordCacheUse(app cluster.AppKey, began time.Time) {
	if b.limits().CacheAge < 0 {
		return
	}
	p := period{From: began.UTC(), To: time.Now().Add(releaseTime).UTC(), App: app}
	if _, err := b.cacheUses.update(func(all []period) []period { return append(all, p) }); err != nil {
		b.logger.Warn("build not recorded; its cache will not be deleted", "err", err)
	}
	wait.Notify(b.cacheGrew)
}

// pruneCacheDaily prunes an hour after the start, and then every day.
func (b *Builder) pruneCacheDaily(ctx context.Context) {
	for pause := time.Hour; wait.Sleep(ctx, pause) == nil; pause = 24 * time.Hour {
		age := b.limits().CacheAge
		if age <= 0 {
			continue
		}
		if err := b.pruneCache(ctx, age); err != nil && ctx.Err() == nil {
			b.logger.Warn("build cache not pruned; will retry", "err", err)
		}
	}
}

// pruneCache deletes the cache records that were last used by a build of this server, at least age ago.
func (b *Builder) pruneCache(ctx context.Context, age time.Duration) error {
	cutoff := time.Now().Add(-age)
	recent := func(p period) bool { return p.To.After(cutoff) }
	all, err := b.cacheUses.update(func(all []period) []period { return all })
	old := slices.DeleteFunc(all, recent)
	if err != nil || len(old) == 0 {
		return err
	}
	records, err := b.engine.cacheRecords(ctx)
	if err != nil {
		return err
	}
	deleted, err := b.deleteCacheRecords(ctx, usedDuring(records, old...), age)
	if err != nil {
		return err
	}
	for _, id := range deleted {
		delete(records, id)
	}
	// A record stays while a newer one is built on it, so its period is needed again.
	_, err = b.cacheUses.update(func(all []period) []period {
		return slices.DeleteFunc(all, func(p period) bool { return !recent(p) && len(usedDuring(records, p)) == 0 })
	})
	return err
}

func (b *Builder) deleteCacheRecords(ctx context.Context, ids []string, age time.Duration) (deleted []string, err error) {
	deleted, freedBytes, err := b.engine.pruneCache(ctx, ids, age)
	if len(deleted) > 0 {
		b.logger.Info("build cache pruned", "records", len(deleted), "bytes", freedBytes)
	}
	return deleted, err
}

// usedDuring returns the IDs of the records whose last use is in one of the periods.
func usedDuring(records map[string]cacheRecord, periods ...period) (ids []string) {
	for id, r := range records {
		if slices.ContainsFunc(periods, func(p period) bool { return p.contains(r.used) }) {
			ids = append(ids, id)
		}
	}
	return ids
}

// cacheRecord is an entry of BuildKit's cache.
type cacheRecord struct {
	used time.Time // for the last time
	// step describes the step that made the record. Docker 20.10 has one description for all COPY and WORKDIR steps.
	step string
}

// cacheRecords returns the records in BuildKit's cache by their IDs: all of them, or those matching one of its filters.
// It asks BuildKit, because Docker 20.10 would also measure all containers and volumes.
func (e *engine) cacheRecords(ctx context.Context, matching ...string) (map[string]cacheRecord, error) {
	c, err := e.negotiate(ctx)
	if err != nil {
		return nil, err
	}
	conn, err := c.connectBuildKit()
	if err != nil {
		return nil, fmt.Errorf("list the build cache: %w", err)
	}
	defer conn.Close()
	usage, err := control.NewControlClient(conn).DiskUsage(ctx, &control.DiskUsageRequest{Filter: matching},
		grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return nil, fmt.Errorf("list the build cache: %w", err)
	}
	records := map[string]cacheRecord{}
	for _, r := range usage.Record {
		records[r.ID] = cacheRecord{used: cmp.Or(r.LastUsedAt, r.CreatedAt).AsTime(), step: r.Description}
	}
	return records, nil
}

// pruneBatch limits the IDs in the URL of one request.
const pruneBatch = 500

// pruneCache deletes cache records, except those that are in use or were used within age. It deletes no image.
func (e *engine) pruneCache(ctx context.Context, ids []string, age time.Duration) (deleted []string, freedBytes uint64, err error) {
	for i := range ids {
		ids[i] = regexp.QuoteMeta(ids[i])
	}
	for batch := range slices.Chunk(ids, pruneBatch) {
		// The engine takes one ID, which is a regular expression.
		report, err := e.client().BuildCachePrune(ctx, build.CachePruneOptions{All: true, Filters: filters.NewArgs(
			filters.Arg("id", "/^("+strings.Join(batch, "|")+")$/"), filters.Arg("until", age.String()))})
		if err != nil {
			return deleted, freedBytes, fmt.Errorf("prune the build cache: %w", err)
		}
		deleted, freedBytes = append(deleted, report.CachesDeleted...), freedBytes+report.SpaceReclaimed
	}
	return deleted, freedBytes, nil
}
