package backups

import (
	"time"

	"paas/cluster"
	"paas/cluster/setting"
	"paas/server/data/archive"
)

// cacheShare is the result of Manager.cacheBytes, which takes time in proportion to all backups.
type cacheShare struct {
	bytes, limit int64
	at           time.Time
}

// cacheBytes returns how much a server keeps of one archive that the bucket has. The leader's free space stands for that of
// all servers.
func (m *Manager) cacheBytes() int64 {
	settings := m.Store.State().Settings()
	if !settings.Supports(cluster.LevelIncrementalBackups) { // an older leader would download everything again
		return archive.Unlimited
	}
	limit := setting.BackupCacheBytes(settings)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.share.limit == limit && time.Since(m.share.at) < logEvery {
		return m.share.bytes
	}
	var sizes []int64
	room := m.local.SpareBytes()
	for _, k := range m.keepers {
		if k.record().Inherited == nil {
			total, own := k.replicator.Bytes()
			sizes, room = append(sizes, total), room+own
		}
	}
	m.share = cacheShare{bytes: archive.CacheShare(max(0, min(limit, room)), sizes), limit: limit, at: time.Now()}
	return m.share.bytes
}
