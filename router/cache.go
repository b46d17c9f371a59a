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

// cacheDir is the directory of cached responses below Config.Dir.
const cacheDir = "cache"

// minCache is the minimum size of the memory cache, in bytes.
const minCache = 8 << 20

// CacheFor returns the Config.CacheBytes for a machine: 1/64 of its memory, between 8 and 512 MB.
func CacheFor(memoryBytes int64) int64 { return min(512<<20, max(minCache, memoryBytes/64)) }

// CacheDiskFor returns the Config.CacheDiskBytes for a directory: 10 % of its free space, at most 1 GB.
func CacheDiskFor(dir string) int64 {
	var fs unix.Statfs_t
	if unix.Statfs(dir, &fs) != nil {
		return 0
	}
	return min(1<<30, int64(fs.Bavail)*fs.Bsize/10)
}

// responseCache holds the router's cached responses.
type responseCache struct {
	store   *cache.Store
	disk    *cache.Disk // write-through copies, which survive evictions and restarts; nil without a disk cache
	flights *flights
}

func newResponseCache(c *Config, log *slog.Logger) *responseCache {
	all := &responseCache{flights: newFlights()}
	size := max(minCache, c.CacheBytes)
	if c.CacheDiskBytes > 0 {
		all.disk = cache.NewDisk(filepath.Join(c.Dir, cacheDir), c.CacheDiskBytes, size/4, log)
	}
	all.store = cache.NewStore(size, all.disk)
	return all
}

// runDiskCache writes cached responses to disk until ctx ends. It first marks the apps that have responses there as
// cacheable, so that their requests are looked up after a restart.
func (r *Router) runDiskCache(ctx context.Context) error {
	if r.cache.disk == nil {
		return nil
	}
	return r.cache.disk.Run(ctx, func(apps []cluster.AppName) {
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, app := range apps {
			if l := r.loads[app]; l != nil {
				l.cached.cacheable.Store(true)
			}
		}
	})
}

// compressedForm returns the gzip form of an entry, or nil unless the entry is uncompressed text.
func (r *Router) compressedForm(e *cache.Entry) *cache.Form {
	f, made := e.Compressed(func() *cache.Form {
		h := wire.Head{Status: e.Status, Fields: e.Fields, Length: int64(len(e.Body))}
		if !compressible(&h) {
			return nil
		}
		var out bytes.Buffer
		gz, _ := gzip.NewWriterLevel(&out, gzip.DefaultCompression) // fails only for an invalid level
		_, _ = gz.Write(e.Body)                                     // writes to memory cannot fail
		_ = gz.Close()
		fields := gzipFields(e.Fields)
		if !wire.HasToken(h.Get("vary"), "accept-encoding") {
			fields = append(fields, wire.Field{Name: []byte("Vary"), Value: []byte("Accept-Encoding")})
		}
		length := strconv.AppendInt(nil, int64(out.Len()), 10)
		return &cache.Form{Body: bytes.Clone(out.Bytes()),
			Fields: append(fields, wire.Field{Name: []byte("Content-Length"), Value: length, Kind: wire.Length})}
	})
	if made && f != nil {
		r.cache.store.Grow(e, int64(len(f.Body)))
	}
	return f
}

// Cache returns the cache statistics of the apps that have sent a cacheable response, sorted by name.
func (r *Router) Cache() []cluster.CacheUse {
	sizes := r.cache.store.Sizes()
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []cluster.CacheUse
	for app, l := range r.loads {
		if !l.cached.cacheable.Load() {
			continue
		}
		n := func(use cacheUse) uint64 { return l.cached.uses[use].Load() }
		all = append(all, cluster.CacheUse{App: app, Entries: sizes[app].Entries, Bytes: sizes[app].Bytes,
			Hits: n(cacheHit) + n(cacheStale), Stale: n(cacheStale), Kept: n(cacheMiss), Passed: n(cachePass)})
	}
	slices.SortFunc(all, func(a, b cluster.CacheUse) int { return cmp.Compare(a.App, b.App) })
	return all
}

// Purge evicts an app's responses for the given paths, or all of them if paths is empty. Responses in flight are not
// stored. It returns the number evicted from memory and from disk; the disk evicts all paths of the app.
func (r *Router) Purge(app cluster.AppName, paths []string) (fromMemory, fromDisk int) {
	r.mu.Lock()
	if l := r.loads[app]; l != nil {
		l.cached.purges.Add(1)
	}
	r.mu.Unlock()
	return r.cache.store.Purge(app, paths)
}
