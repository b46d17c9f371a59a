package observe

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"paas/internal/atomicfile"
	"paas/internal/wait"
)

// checkpointFile returns the path of the file that lets a backfill continue after a restart. It holds the start of the
// oldest gap in Unix ms, and exists only while there are gaps.
func checkpointFile(dir string) string { return filepath.Join(dir, "backfill-from") }

// downtimeStart returns since when this server lacked data at its start, in Unix ms; 0 if it has none. It waits for the
// stores, and must be called before the first batch is written, which would hide the downtime.
func (c *collector) downtimeStart(ctx context.Context) int64 {
	since, err := c.stores.Newest(ctx)
	for ; err != nil; since, err = c.stores.Newest(ctx) {
		if wait.Sleep(ctx, time.Second) != nil {
			return 0
		}
	}
	// An older version, which ignores the file, may have run for long since it was written.
	info, err := os.Stat(checkpointFile(c.dir))
	if saved, ok := c.readCheckpoint(); ok && err == nil && time.UnixMilli(since).Sub(info.ModTime()) < lateLimit {
		since = min(since, saved)
	}
	c.writeCheckpoint(since)
	return since
}

// updateCheckpoint saves the start of the oldest gap, or floor if that is later. No copy may be in progress.
func (c *collector) updateCheckpoint(floor int64) {
	c.mu.Lock()
	started, pending := c.last != 0, len(c.gaps) > 0
	if pending {
		floor = max(floor, c.gaps[0].from)
	}
	c.mu.Unlock()
	switch {
	case !started: // the downtime becomes a gap with the first batch
	case pending:
		c.writeCheckpoint(floor)
	default:
		_ = os.Remove(checkpointFile(c.dir)) // a leftover file only repeats a copy
	}
}

func (c *collector) readCheckpoint() (since int64, ok bool) {
	text, err := os.ReadFile(checkpointFile(c.dir))
	if err == nil {
		since, err = strconv.ParseInt(string(text), 10, 64)
	}
	return since, err == nil
}

func (c *collector) writeCheckpoint(since int64) {
	if saved, ok := c.readCheckpoint(); ok && saved == since {
		return
	}
	if err := atomicfile.Write(checkpointFile(c.dir), strconv.AppendInt(nil, since, 10), 0o600); err != nil {
		c.Log.Warn("failed to save the backfill checkpoint; a restart now would leave a gap in logs and metrics", "err", err)
	}
}
