package databases

import (
	"time"

	"paas/cluster"
	"paas/cluster/setting"
	"paas/server/data/archive"
)

// cacheShare is the result of Backups.cacheBytes, which takes time in proportion to all backups.
type cacheShare struct {
	bytes, limit int64
	at           time.Time
}

// cacheBytes returns how much a server keeps of one archive that the bucket has. The leader's free space stands for that of
// all servers.
func (a *Backups) cacheBytes() int64 {
	settings := a.Store.State().Settings()
	if settings.FeatureLevel < cluster.LevelIncrementalBackups { // an older leader would download everything again
		return archive.Unlimited
	}
	limit := setting.BackupCacheBytes(settings)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.share.limit == limit && time.Since(a.share.at) < logEvery {
		return a.share.bytes
	}
	var sizes []int64
	room := a.local.SpareBytes()
	for _, k := range a.keepers {
		if k.record().Inherited == nil {
			total, own := k.replicator.Bytes()
			sizes, room = append(sizes, total), room+own
		}
	}
	a.share = cacheShare{bytes: archive.CacheShare(max(0, min(limit, room)), sizes), limit: limit, at: time.Now()}
	return a.share.bytes
}
