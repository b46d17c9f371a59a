package observe

import (
	"errors"
	"time"

	"paas/telemetry"
)

// handleWriteError arranges to recover lines that the local stores rejected with a temporary error. Another server has
// or will have the lines.
func (c *collector) handleWriteError(lines []byte, err error) {
	switch {
	case errors.Is(err, telemetry.ErrDown):
		c.bufferLines(lines)
		fallthrough // a crash also loses the lines that the stores had only in memory
	case errors.Is(err, telemetry.ErrFull): // this may last, so copy the lines from a peer later
		c.mu.Lock()
		defer c.mu.Unlock()
		c.markDropping()
	}
}

// bufferLines keeps lines in memory until the stores are available again.
func (c *collector) bufferLines(lines []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.spareSize+len(lines) > maxBufferedBytes {
		c.markDropping()
		return
	}
	c.buffered, c.spareSize = append(c.buffered, lines), c.spareSize+len(lines)
}

// markDropping records that lines are being dropped from now on. The caller holds mu.
func (c *collector) markDropping() {
	if c.droppingSince == 0 {
		c.droppingSince = time.Now().Add(-replicateTimeout).UnixMilli() // include the lines in flight
	}
}

// recordDropped records the period of dropped lines as a gap. Any part too old for a gap becomes missing history.
func (c *collector) recordDropped() {
	c.mu.Lock()
	from, now := c.droppingSince, time.Now()
	c.droppingSince = 0
	c.mu.Unlock()
	if from == 0 {
		return
	}
	if oldest := now.Add(-fillLimit).UnixMilli(); from < oldest {
		if err := c.recordMissingHistory(from, oldest); err != nil {
			c.Log.Warn("failed to schedule the backfill of dropped logs", "err", err)
		}
		from = oldest
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.addGap(gap{from: from, to: now.UnixMilli(), missing: kindAll})
}
