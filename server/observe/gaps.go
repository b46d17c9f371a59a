package observe

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/telemetry"
	"paas/wait"
)

const (
	// fillSpan limits the time range of one copy request.
	fillSpan = time.Hour
	// Metrics of the last fillLimit are copied as samples, and older metrics as blocks. The stores reject samples older
	// than twelve hours, so the part of a gap older than lateLimit is abandoned.
	fillLimit, lateLimit = 11 * time.Hour, 12*time.Hour - 10*time.Minute
	// fillRetryDelay is the delay after a failed attempt to fill a gap.
	fillRetryDelay = 5 * time.Second
	// lineLag covers the time for which a line is in transit, or only in the memory of a store, where no search finds it
	// and a crash loses it.
	lineLag = 10 * time.Second
	// maxGaps limits the list of gaps. Further gaps extend the last one.
	maxGaps = 100
)

// gap is a time range, in Unix ms, for which this server lacks metrics.
type gap struct {
	from, to int64
	lines    bool // logs are missing too
}

// addGap records a gap. The caller holds mu.
func (c *collector) addGap(g gap) {
	if n := len(c.gaps); n > 0 && n >= maxGaps {
		last := c.gaps[n-1]
		c.gaps[n-1] = gap{from: min(last.from, g.from), to: max(last.to, g.to), lines: last.lines || g.lines}
	} else {
		c.gaps = append(c.gaps, g)
	}
	wait.Notify(c.missed)
}

// downtimeStart returns the time of the newest sample that was stored before this server started, in Unix ms, or 0. It
// waits for the stores, and must be called before the first batch is written, which would hide the downtime.
func (c *collector) downtimeStart(ctx context.Context) int64 {
	c.downSinceOnce.Do(func() {
		for {
			var err error
			if c.downSince, err = c.stores.Newest(ctx); err == nil || wait.Sleep(ctx, time.Second) != nil {
				return
			}
		}
	})
	return c.downSince
}

// backfill copies missing data from the other servers, newest hour first, until ctx is done.
func (c *collector) backfill(ctx context.Context) error {
	floor := c.downtimeStart(ctx)
	if err := c.recordDowntime(floor); err != nil {
		c.Log.Warn("failed to backfill metrics from this server's downtime", "err", err)
	}
	for ctx.Err() == nil {
		part, ok := c.newestPart(max(floor, time.Now().Add(-lateLimit).UnixMilli()))
		if !ok && c.stepHistory(ctx) {
			continue
		}
		if !ok {
			select {
			case <-c.missed:
			case <-ctx.Done():
			}
			continue
		}
		if err := c.copyGap(ctx, part); err != nil {
			c.Log.Debug("a gap in the metrics is not backfilled yet", "err", err)
			delay := fillRetryDelay
			if errors.Is(err, telemetry.ErrFull) {
				delay = historyRetryDelay
			}
			_ = wait.Sleep(ctx, delay) // the loop checks ctx
			continue
		}
		c.markFilled(part)
	}
	return nil
}

// newestPart returns up to the last fillSpan of the newest gap. It discards the parts of gaps before floor.
func (c *collector) newestPart(floor int64) (gap, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := len(c.gaps); n > 0; n = len(c.gaps) {
		g := c.gaps[n-1]
		if g.from = max(g.from, floor); g.from < g.to {
			g.from = max(g.from, g.to-fillSpan.Milliseconds())
			return g, true
		}
		c.gaps = c.gaps[:n-1]
	}
	return gap{}, false
}

// markFilled removes a copied part from its gap.
func (c *collector) markFilled(part gap) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.gaps {
		if c.gaps[i].to == part.to && (part.lines || !c.gaps[i].lines) {
			c.gaps[i].to = part.from
		}
	}
}

// copyGap copies samples from every other server, and lines from the first server that has any. It succeeds without
// copying if there is no other server.
func (c *collector) copyGap(ctx context.Context, g gap) error {
	if g.lines {
		if err := wait.Sleep(ctx, lineLag-max(0, time.Since(time.UnixMilli(g.to)))); err != nil {
			return err
		}
	}
	var errs []error
	var samples, lines int64
	asked := 0
	for _, id := range c.NearestServers() {
		if id == c.Self {
			continue
		}
		n, err := c.copySamples(ctx, id, g)
		if err == nil && g.lines && lines == 0 {
			lines, err = c.copyLines(ctx, id, gap{from: g.from - lineLag.Milliseconds(), to: g.to}) // searches omit duplicates
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}
		samples += n
		asked++
	}
	if asked == 0 && len(errs) > 0 {
		return errors.Join(errs...)
	}
	if samples+lines > 0 {
		c.Log.Info("backfilled missing metrics from other servers",
			"samples", samples, "lines", lines, "span", time.Duration(g.to-g.from)*time.Millisecond)
	}
	return nil
}

func (c *collector) copySamples(ctx context.Context, id cluster.NodeID, g gap) (int64, error) {
	resp, err := c.peers.Request(ctx, id, http.MethodGet, fmt.Sprintf("/measurements?from=%d&to=%d", g.from, g.to), nil)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	return c.stores.Fill(ctx, resp.Body)
}

func (c *collector) copyLines(ctx context.Context, id cluster.NodeID, g gap) (all int64, err error) {
	for _, sources := range [][]cluster.LogSource{nil, {cluster.LogSourceAudit}} {
		text, err := json.Marshal(logline.Search{Sources: sources, Since: time.UnixMilli(g.from),
			Until: time.UnixMilli(g.to)})
		if err != nil {
			return all, err
		}
		resp, err := c.peers.Request(ctx, id, http.MethodPost, "/measurements/search", bytes.NewReader(text))
		if err != nil {
			return all, err
		}
		n, err := c.stores.FillLines(ctx, resp.Body)
		if closing := resp.Body.Close(); err == nil {
			err = closing
		}
		if all += n; err != nil {
			return all, err
		}
	}
	return all, nil
}
