package observe

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/internal/wait"
	"paas/telemetry"
)

const (
	// fillSpan limits the time range of one copy request.
	fillSpan = time.Hour
	// Metrics of the last fillLimit are copied as samples, and older metrics as blocks. The stores reject samples older
	// than twelve hours, so the part of a gap older than lateLimit is abandoned.
	fillLimit, lateLimit = 11 * time.Hour, 12*time.Hour - 10*time.Minute
	// fillRetryDelay is the delay after a failed attempt to fill a gap.
	fillRetryDelay = 5 * time.Second
	// fillAttempts limits the attempts to copy from a server that is up, if another server has responded.
	fillAttempts = 3
	// lineLag covers the time for which a line is in transit, or only in the memory of a store, where no search finds it
	// and a crash loses it.
	lineLag = 10 * time.Second
	// maxGaps limits the list of gaps. Further gaps extend the last one.
	maxGaps = 100
)

// gap is a time range, in Unix ms, for which this server lacks data.
type gap struct {
	from, to int64
	missing  dataKinds
}

// dataKinds is a set of the kinds of data that the stores hold.
type dataKinds uint8

const (
	kindMetrics dataKinds = 1 << iota
	kindLogs
	kindAll = kindMetrics | kindLogs
)

// union returns the smallest gap that covers g and other.
func (g gap) union(other gap) gap {
	return gap{from: min(g.from, other.from), to: max(g.to, other.to), missing: g.missing | other.missing}
}

// addGap records a gap, and merges it with those that it overlaps. The caller holds mu.
func (c *collector) addGap(g gap) {
	all := append(c.gaps, g)
	slices.SortFunc(all, func(a, b gap) int { return cmp.Compare(a.from, b.from) })
	c.gaps = nil
	for _, g := range all {
		if n := len(c.gaps); n == maxGaps || n > 0 && g.from <= c.gaps[n-1].to {
			c.gaps[n-1] = c.gaps[n-1].union(g)
		} else {
			c.gaps = append(c.gaps, g)
		}
	}
	wait.Notify(c.missed)
}

// backfill copies missing data after floor from the other servers, newest hour first, until ctx is done.
func (c *collector) backfill(ctx context.Context, floor int64) error {
	if err := c.recordDowntime(floor); err != nil {
		c.Log.Warn("failed to backfill metrics from this server's downtime", "err", err)
	}
	for ctx.Err() == nil {
		c.updateCheckpoint(floor)
		part, ok := c.takePart(max(floor, time.Now().Add(-lateLimit).UnixMilli()))
		if !ok {
			c.updateCheckpoint(floor) // takePart may have discarded gaps
			select {
			case <-c.stepHistory(ctx):
			case <-c.missed:
			case <-ctx.Done():
			}
			continue
		}
		if err := c.copyGap(ctx, part); err != nil {
			c.Log.Debug("a gap in the metrics is not backfilled yet", "err", err)
			c.mu.Lock()
			c.addGap(part)
			c.mu.Unlock()
			delay := fillRetryDelay
			if errors.Is(err, telemetry.ErrFull) {
				delay = historyRetryDelay
			}
			_ = wait.Sleep(ctx, delay) // the loop checks ctx
		}
	}
	return nil
}

// takePart removes and returns up to the last fillSpan of the newest gap. It discards the parts of gaps before floor.
func (c *collector) takePart(floor int64) (gap, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := len(c.gaps); n > 0; n = len(c.gaps) {
		g := c.gaps[n-1]
		if g.from = max(g.from, floor); g.to-g.from > fillSpan.Milliseconds() {
			g.from = g.to - fillSpan.Milliseconds()
			c.gaps[n-1].to = g.from
			return g, true
		}
		c.gaps = c.gaps[:n-1]
		if g.from < g.to {
			return g, true
		}
	}
	return gap{}, false
}

// copyGap copies from every other server, because each may lack a part. It fails if all of them fail, or the disk
// is full.
func (c *collector) copyGap(ctx context.Context, g gap) error {
	if g.missing&kindLogs != 0 {
		if err := wait.Sleep(ctx, lineLag-max(0, time.Since(time.UnixMilli(g.to)))); err != nil {
			return err
		}
	}
	servers := slices.DeleteFunc(c.NearestServers(), func(id cluster.NodeID) bool { return id == c.Self })
	copied := false
	for attempt := 1; ; attempt++ {
		var errs []error
		var retry []cluster.NodeID
		for _, id := range servers {
			err := asNoStores(c.copyFrom(ctx, id, g))
			if err != nil && !errors.Is(err, errNoStores) && !c.Store.State().NodeLost(id) {
				retry = append(retry, id)
			}
			copied, errs = copied || err == nil, append(errs, err)
		}
		switch err := errors.Join(errs...); {
		case !copied || errors.Is(err, telemetry.ErrFull):
			return err
		case len(retry) == 0:
			return nil
		case attempt == fillAttempts:
			c.Log.Warn("the backfill of logs and metrics may be incomplete", "err", err)
			return nil
		}
		servers = retry
		if wait.Sleep(ctx, fillRetryDelay) != nil {
			return ctx.Err()
		}
	}
}

// copyFrom copies what one server has of g.
func (c *collector) copyFrom(ctx context.Context, id cluster.NodeID, g gap) (err error) {
	var samples, lines int64
	if g.missing&kindMetrics != 0 {
		samples, err = c.copySamples(ctx, id, g)
	}
	if err == nil && g.missing&kindLogs != 0 {
		lines, err = c.copyLines(ctx, id, gap{from: g.from - lineLag.Milliseconds(), to: g.to})
	}
	if samples+lines > 0 {
		c.Log.Info("backfilled logs and metrics", "server", id,
			"samples", samples, "lines", lines, "span", time.Duration(g.to-g.from)*time.Millisecond)
	}
	return err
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
		all += n
		if err != nil {
			return all, err
		}
	}
	return all, nil
}
