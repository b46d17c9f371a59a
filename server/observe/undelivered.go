package observe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/internal/wait"
)

// recordUndelivered remembers the time range of lines that did not reach a server. That server cannot detect the gap
// itself if it still receives the leader's metrics.
func (c *collector) recordUndelivered(server cluster.NodeID, streams []logline.Stream) {
	now := time.Now().UnixMilli()
	g := gap{from: now, to: now + 1}
	for _, s := range streams {
		for _, line := range s.Lines {
			at := time.Unix(0, line.At).UnixMilli()
			g = g.union(gap{from: at, to: at + 1})
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if earlier, ok := c.undelivered[server]; ok {
		g = g.union(earlier)
	}
	c.undelivered[server] = g
}

// reportUndelivered tells other servers which logs to backfill once they are reachable, until ctx is done.
func (c *collector) reportUndelivered(ctx context.Context) error {
	var pending map[cluster.NodeID]gap
	for wait.Sleep(ctx, fillRetryDelay) == nil {
		previous := pending
		c.mu.Lock()
		pending = maps.Clone(c.undelivered)
		c.mu.Unlock()
		for server, g := range pending {
			if previous[server] != g { // deliveries still fail, and a backfill would add to an overload
				continue
			}
			if err := c.reportGap(ctx, server, g); err != nil && !errors.Is(err, errNoStores) {
				c.Log.Debug("a gap in a server's logs is not reported yet", "server", server, "err", err)
				continue
			}
			c.mu.Lock()
			if c.undelivered[server] == g {
				delete(c.undelivered, server)
			}
			c.mu.Unlock()
		}
	}
	return nil
}

// reportGap sends g to a server, unless it was removed. It fails for older servers, which lack the route.
func (c *collector) reportGap(ctx context.Context, server cluster.NodeID, g gap) error {
	if !slices.Contains(c.OtherServers(), server) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()
	resp, err := c.peers.Request(ctx, server, http.MethodPost, fmt.Sprintf("/measurements/gap?from=%d&to=%d", g.from, g.to), nil)
	if err != nil {
		return asNoStores(err)
	}
	return resp.Body.Close()
}

// serveGap receives the time range of logs that another server could not deliver.
func (c *collector) serveGap(w http.ResponseWriter, r *http.Request) {
	from, to, err := parseRange(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	to = min(to, time.Now().Add(fillSpan).UnixMilli()) // a node with a wrong clock must not cause years of backfill
	c.mu.Lock()
	defer c.mu.Unlock()
	c.addGap(gap{from: from, to: to, missing: kindLogs})
	w.WriteHeader(http.StatusNoContent)
}
