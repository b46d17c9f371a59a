package router

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/sys/unix"

	"paas/cluster"
	"paas/router/cache"
	"paas/router/wire"
)

// cacheDir is the directory of answers below Config.Dir.
const cacheDir = "cache"

// minCache is the least memory for answers, in bytes: that of a router on a small host.
const minCache = 8 << 20

// CacheFor is the Config.CacheBytes that suits a machine's memory: a sixty-fourth of it, and at most 512 MB.
func CacheFor(memoryBytes int64) int64 { return min(512<<20, max(minCache, memoryBytes/64)) }

// CacheDiskFor is the Config.CacheDiskBytes that suits the disk of a directory: a tenth of what is free, and at most 1 GB.
func CacheDiskFor(dir string) int64 {
	var fs unix.Statfs_t
	if unix.Statfs(dir, &fs) != nil {
		return 0
	}
	return min(1<<30, int64(fs.Bavail)*fs.Bsize/10)
}

// caching holds the apps' answers that a router keeps.
type caching struct {
	store   *cache.Store
	disk    *cache.Disk // nil: none
	flights *flights
}

func newCaching(c *Config, log *slog.Logger) *caching {
	all := &caching{flights: newFlights()}
	size := max(minCache, c.CacheBytes)
	if c.CacheDiskBytes > 0 {
		all.disk = cache.NewDisk(filepath.Join(c.Dir, cacheDir), c.CacheDiskBytes, size/4, log)
	}
	all.store = cache.NewStore(size, all.disk)
	return all
}

// keepAnswers writes answers to disk until ctx ends.
func (r *Router) keepAnswers(ctx context.Context) error {
	if r.cache.disk == nil {
		return nil
	}
	return r.cache.disk.Run(ctx, func(apps []cluster.AppName) {
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, app := range apps {
			if l := r.loads[app]; l != nil {
				l.cached.shares.Store(true)
			}
		}
	})
}

// smaller returns the compressed form of an entry, if it is text and the app left that to the router.
func (r *Router) smaller(e *cache.Entry) *cache.Form {
	f, made := e.Compressed(func() *cache.Form {
		h := wire.Head{Status: e.Status, Fields: e.Fields, Length: int64(len(e.Body))}
		if !packable(&h) {
			return nil
		}
		var out bytes.Buffer
		gz, _ := gzip.NewWriterLevel(&out, gzip.DefaultCompression) // fails for levels that do not exist
		_, _ = gz.Write(e.Body)                                     // memory takes everything
		_ = gz.Close()
		fields := packedFields(e.Fields)
		if !wire.Names(h.Get("vary"), "accept-encoding") {
			fields = append(fields, wire.Field{Name: []byte("Vary"), Value: []byte("Accept-Encoding")})
		}
		length := strconv.AppendInt(nil, int64(out.Len()), 10)
		return &cache.Form{Body: bytes.Clone(out.Bytes()), Fields: append(fields, wire.Field{Name: []byte("Content-Length"), Value: length, Kind: wire.Length})}
	})
	if made && f != nil {
		r.cache.store.Grow(e, int64(len(f.Body)))
	}
	return f
}

// Cache says what the cache does for each app, sorted by name.
func (r *Router) Cache() []cluster.CacheUse {
	sizes := r.cache.store.Sizes()
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []cluster.CacheUse
	for app, l := range r.loads {
		if !l.cached.shares.Load() {
			continue
		}
		n := func(use cacheUse) uint64 { return l.cached.uses[use].Load() }
		all = append(all, cluster.CacheUse{App: app, Entries: sizes[app].Entries, Bytes: sizes[app].Bytes,
			Hits: n(cacheHit) + n(cacheStale), Stale: n(cacheStale), Kept: n(cacheMiss), Passed: n(cachePass)})
	}
	slices.SortFunc(all, func(a, b cluster.CacheUse) int { return cmp.Compare(a.App, b.App) })
	return all
}

// Purge forgets an app's answers: those with one of the paths, or all without any. Those on their way are not kept. It
// returns how many were in memory, and how many copies were on disk, where all paths of the app go.
func (r *Router) Purge(app cluster.AppName, paths []string) (answers, copies int) {
	r.mu.Lock()
	if l := r.loads[app]; l != nil {
		l.cached.purges.Add(1)
	}
	r.mu.Unlock()
	return r.cache.store.Purge(app, paths)
}
