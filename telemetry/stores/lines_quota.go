package stores

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/VictoriaMetrics/VictoriaLogs/lib/logstorage"

	"paas/internal/atomicfile"
	"paas/internal/wait"
)

// The log database has a quota of its own, but exempts the last two days, and its deletion of single lines needs free
// space. So this file deletes its files: the partitions of whole days, and then the parts of a day.

// minQuotaPart: the logs keep 1/minQuotaPart of their quota on any disk, because recent lines explain why it is full.
const minQuotaPart = 16

// quotaLoop enforces the quota of logs each time that they are flushed, until ctx ends.
func (s *Stores) quotaLoop(ctx context.Context) error {
	failed := false
	for range wait.Every(ctx, flushEvery) {
		err := s.enforceQuota()
		if err != nil && !failed {
			s.log.Warn("cannot delete old logs", "err", err)
		}
		failed = err != nil
	}
	return nil
}

// logsLimit returns the size that logs of a given size may have on a disk.
func (c *Config) logsLimit(sizeBytes, diskBytes, freeBytes int64) int64 {
	room := sizeBytes + freeBytes - diskBytes*c.LogsFreePercent/100
	return min(c.LogsBytes, max(room, c.LogsBytes/minQuotaPart))
}

// enforceQuota deletes the oldest logs if they exceed their limit. It deletes 10 % more, so that it is rarely needed.
func (s *Stores) enforceQuota() error {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(s.cfg.Dir, &disk); err != nil || s.cfg.LogsBytes == 0 {
		return err
	}
	size := s.logs.size()
	limit := s.cfg.logsLimit(size, int64(disk.Blocks)*disk.Bsize, int64(disk.Bavail)*disk.Bsize)
	if size <= limit {
		return nil
	}
	return s.logs.shrink(limit - limit/10)
}

func (l *lines) size() int64 {
	var stats logstorage.StorageStats
	l.storage.UpdateStats(&stats)
	return int64(stats.IndexdbSizeBytes + stats.CompressedSmallPartSize + stats.CompressedBigPartSize + stats.CompressedInmemorySize)
}

// shrink deletes the oldest lines until the rest has at most limitBytes. It waits for running searches.
func (l *lines) shrink(limitBytes int64) error {
	l.mu.Lock() // the database would drop new lines of a detached day
	defer l.mu.Unlock()
	for _, day := range l.storage.PartitionList() {
		if l.size() <= limitBytes {
			return nil
		}
		if err := l.storage.PartitionDetach(day); err != nil {
			return err
		}
		dir := filepath.Join(l.dir, "partitions", day)
		room := limitBytes - l.size() - sizeOf(filepath.Join(dir, "indexdb"))
		// Without a free block, the list of parts cannot be changed. The whole day is deleted then.
		if kept, err := keepNewestParts(filepath.Join(dir, "datadb"), room); err == nil && kept > 0 {
			return l.storage.PartitionAttach(day)
		}
		trash := filepath.Join(l.dir, "deleted") // so that a crash leaves no half of a partition
		if os.RemoveAll(trash) == nil && os.Rename(dir, trash) == nil {
			dir = trash
		}
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	return nil
}

// keepNewestParts shortens the list of a detached partition's parts to roomBytes, and returns their number. The database
// deletes the others when it opens the partition.
func keepNewestParts(dir string, roomBytes int64) (kept int, err error) {
	list := filepath.Join(dir, "parts.json")
	var names []string
	if err := readJSON(list, &names); err != nil {
		return 0, err
	}
	newest := map[string]int64{}
	for _, name := range names {
		var header struct{ MaxTimestamp int64 }
		if err := readJSON(filepath.Join(dir, name, "metadata.json"), &header); err != nil {
			return 0, err
		}
		newest[name] = header.MaxTimestamp
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(newest[b], newest[a]) })
	for _, name := range names {
		if roomBytes -= sizeOf(filepath.Join(dir, name)); roomBytes >= 0 {
			kept++
		}
	}
	data, err := json.Marshal(names[:kept])
	if err != nil {
		return 0, err
	}
	return kept, atomicfile.Write(list, data, 0o600)
}

func readJSON(path string, into any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, into)
}
