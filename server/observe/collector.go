package observe

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/control/appcache"
	"paas/telemetry"
)

const (
	// batchEvery is the interval at which the leader sends new metrics to the servers.
	batchEvery = 2 * time.Second
	// maxQueuedBatches limits the batches that are queued while the local stores start, which takes up to six seconds.
	maxQueuedBatches = 30
	// replicateTimeout limits sending a batch to one server.
	replicateTimeout = 5 * time.Second
	// maxBufferedBytes limits the logs that are buffered while the stores are unavailable.
	maxBufferedBytes = 32 << 20
	// gapTime is the time without a batch that counts as a gap.
	gapTime = 5 * batchEvery
)

// collector stores the nodes' metrics and logs. The leader collects metrics and sends them to every server. Each server
// keeps its own copy and backfills gaps from the others.
type collector struct {
	*control.Plane
	peers     *control.Peering
	stores    *telemetry.Process                        // nil if this server stores nothing
	onLogs    func([]logline.Stream)                    // receives lines after they were stored
	onMetrics func([]telemetry.Moment)                  // receives metrics on the leader
	sources   []func(*cluster.State) []metric.SampleSet // the features' metrics; read-only after startup
	dir       string                                    // directory of the stores

	fresh  chan struct{} // capacity 1; signals a new batch in waiting
	missed chan struct{} // capacity 1; signals a new gap

	// oldest is the earliest start of a gap, in Unix ms. Older data is copied as history.
	oldest int64

	apps         *appcache.Cache[[]metric.SampleSet] // used only by sampleState
	allAppStarts atomic.Pointer[appStartsAt]

	mu            sync.Mutex
	moments       []telemetry.Moment                    // received since the last batch
	newest        map[cluster.NodeID][]metric.SampleSet // latest samples of this term; "" is the cluster itself
	last          int64                                 // time of the newest batch in Unix ms, or 0
	waiting       []queuedBatch                         // not yet written to the stores
	buffered      [][]byte                              // lines that only another server has stored so far
	spareSize     int                                   // in bytes
	droppingSince int64                                 // since when lines are dropped, in Unix ms, or 0
	gaps          []gap                                 // disjoint, oldest first
	undelivered   map[cluster.NodeID]gap                // logs that did not reach other servers
	ownLines      []logline.Stream                      // buffered build and platform lines
	eventCounts   map[cluster.AppName]map[string]int    // event counts by action in this term
	eventSets     []metric.SampleSet                    // the samples of eventCounts; nil after a change
	capacities    map[cluster.NodeID]telemetry.Capacity // of the servers' metrics stores
}

// addSamples labels a node's samples and adds them to the next batch.
func (c *collector) addSamples(node cluster.NodeID, readings []metric.SampleSet, now time.Time) {
	st := c.Store.State()
	n, err := st.Node(node)
	if err != nil {
		return // the node was removed
	}
	readings = slices.DeleteFunc(readings, func(r metric.SampleSet) bool { // samples of an earlier app with the same name
		if r.Born == 0 {
			return false
		}
		born := st.BornOf(cluster.AppName(metric.Label(r.Labels, "app")))
		return born != 0 && r.Born != born
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	addLabels(readings, c.newest[node], "node", n.Name, "zone", n.Zone)
	c.newest[node] = readings
	c.moments = append(c.moments, telemetry.Moment{At: now.UnixMilli(), Readings: readings})
}

// addLabels appends more to the labels of each set, and clears Born. It reuses the labels in the node's previous sets,
// which are usually the same and in the same order.
func addLabels(sets, previous []metric.SampleSet, more ...string) {
	for i := range sets {
		s, n := &sets[i], len(sets[i].Labels)
		s.Born = 0
		if i < len(previous) {
			if old := previous[i].Labels; len(old) >= n && slices.Equal(old[:n], s.Labels) && slices.Equal(old[n:], more) {
				s.Labels = old
				continue
			}
		}
		s.Labels = slices.Concat(s.Labels, more)
	}
}

// collect periodically sends batches of metrics to all servers. It runs on the leader.
func (c *collector) collect(ctx context.Context) error {
	c.mu.Lock()
	c.moments = nil // left over from an earlier term
	clear(c.newest)
	clear(c.eventCounts)
	c.eventSets = nil
	clear(c.capacities)
	c.mu.Unlock()
	var own time.Time // when the state was last sampled
	for wait.Sleep(ctx, batchEvery) == nil {
		now := time.Now()
		if now.Sub(own) >= metric.SampleInterval-batchEvery/2 {
			own = now
			c.sampleState(c.Store.State(), now)
		}
		c.replicateBatch(ctx, c.batch(now))
	}
	return nil
}

// sampleState adds the metrics derived from st, and drops the samples of nodes that are removed or down.
func (c *collector) sampleState(st *cluster.State, now time.Time) {
	c.mu.Lock()
	previous := len(c.newest[""])
	c.mu.Unlock()
	readings := stateSamples(make([]metric.SampleSet, 0, previous), st, c.Self)
	for sets := range c.apps.Values(st) {
		readings = append(readings, sets...)
	}
	for _, source := range c.sources {
		readings = append(readings, source(st)...)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	readings = append(append(readings, c.eventSamples()...), c.capacitySamples(st)...)
	c.newest[""] = readings
	c.moments = append(c.moments, telemetry.Moment{At: now.UnixMilli(), Readings: readings})
	for id := range c.newest {
		if id != "" && st.NodeLost(id) {
			delete(c.newest, id)
		}
	}
}

// batch returns the metrics received since the last batch, or nil.
func (c *collector) batch(now time.Time) *telemetry.Batch {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.moments) == 0 {
		return nil
	}
	b := &telemetry.Batch{After: c.last, At: max(now.UnixMilli(), c.last+1), Moments: c.moments}
	c.moments = nil
	return b
}

// queuedBatch is an encoded batch that has not been written to the stores.
type queuedBatch struct {
	after, at int64 // the period covered, in Unix ms
	text      []byte
}

// queueBatch queues a batch for the local stores, and records a gap if earlier batches are missing.
func (c *collector) queueBatch(after, at int64, text []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := c.last
	c.last = max(last, at)
	if c.stores == nil {
		return
	}
	if last == 0 || after > last || at-last > gapTime.Milliseconds() {
		c.addGap(gap{from: max(last, c.oldest), to: at, missing: kindAll}) // an unreachable server misses logs too
	}
	c.waiting = append(c.waiting, queuedBatch{after: last, at: at, text: text})
	if len(c.waiting) > maxQueuedBatches {
		c.addGap(gap{from: c.waiting[0].after, to: c.waiting[0].at, missing: kindMetrics})
		c.waiting = c.waiting[1:]
	}
	wait.Notify(c.fresh)
}

// syncStores writes new data to the local stores and backfills missing data, until ctx is done.
func (c *collector) syncStores(ctx context.Context) error {
	floor := c.downtimeStart(ctx)
	var writer sync.WaitGroup
	defer writer.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	writer.Go(func() { c.runWriter(ctx) })
	return c.backfill(ctx, floor)
}

// runWriter writes queued data to the local stores until ctx is done.
func (c *collector) runWriter(ctx context.Context) {
	for ctx.Err() == nil {
		if err := c.flush(ctx); err != nil {
			c.Log.Debug("metrics are not stored yet", "err", err)
			_ = wait.Sleep(ctx, time.Second) // the loop checks ctx
			continue
		}
		wait.For(ctx, c.fresh)
	}
}

// flush writes the queued metric batches and log lines to the stores, oldest first.
func (c *collector) flush(ctx context.Context) error {
	for {
		c.mu.Lock()
		waiting, spare := c.waiting, c.buffered
		c.mu.Unlock()
		switch {
		case len(waiting) > 0:
			if err := c.stores.Write(ctx, bytes.NewReader(waiting[0].text)); err != nil {
				return err
			}
			c.mu.Lock()
			if len(c.waiting) > 0 && c.waiting[0].at == waiting[0].at { // the batch may have been dropped meanwhile
				c.waiting = c.waiting[1:]
			}
			c.mu.Unlock()
		case len(spare) > 0:
			if err := c.stores.WriteLines(ctx, bytes.NewReader(spare[0])); err != nil {
				return err
			}
			c.mu.Lock()
			c.buffered, c.spareSize = c.buffered[1:], c.spareSize-len(spare[0])
			c.mu.Unlock()
		default:
			c.recordDropped()
			return nil
		}
	}
}

// parseRange returns the parameters from and to, which are in Unix ms.
func parseRange(r *http.Request) (from, to int64, err error) {
	from, err1 := strconv.ParseInt(r.FormValue("from"), 10, 64)
	to, err2 := strconv.ParseInt(r.FormValue("to"), 10, 64)
	return from, to, errors.Join(err1, err2)
}

// serveCopy sends another server the local metrics of a time range.
func (c *collector) serveCopy(w http.ResponseWriter, r *http.Request) {
	from, to, err := parseRange(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c.proxy(w, r, telemetry.Request{Method: http.MethodGet, Path: "/copy",
		Query: url.Values{"from": {strconv.FormatInt(from, 10)}, "to": {strconv.FormatInt(to, 10)}}})
}

// serveBlock sends another server a block of older metrics.
func (c *collector) serveBlock(w http.ResponseWriter, r *http.Request) {
	c.proxy(w, r, telemetry.Request{Method: http.MethodGet, Path: "/block",
		Query: url.Values{"before": {r.FormValue("before")}}})
}

// onlyParameter restricts a forwarded query to the apps that the caller may see.
const onlyParameter = "paas_only_apps"

// serveQuery runs another server's query on the local stores.
func (c *collector) serveQuery(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	only := q[onlyParameter]
	q.Del(onlyParameter)
	c.proxy(w, r, telemetry.Request{Method: http.MethodGet, Path: strings.TrimPrefix(r.URL.Path, "/measurements/ask"),
		Query: q, OnlyApps: only})
}

// proxy sends q to the local stores and copies their response to w.
func (c *collector) proxy(w http.ResponseWriter, r *http.Request, q telemetry.Request) {
	resp, err := c.stores.Do(r.Context(), q)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	defer resp.Body.Close()
	w.Header().Set("Content-Type", resp.Header.Get("Content-Type"))
	w.Header().Set(statusHeader, strconv.Itoa(resp.StatusCode))
	if _, err := io.Copy(w, resp.Body); err != nil {
		panic(http.ErrAbortHandler) // a truncated response must not look complete
	}
}

// serveSearch runs another server's log search on the local stores.
func (c *collector) serveSearch(w http.ResponseWriter, r *http.Request) {
	c.proxy(w, r, telemetry.Request{Method: http.MethodPost, Path: "/search", Body: http.MaxBytesReader(w, r.Body, maxSearch)})
}

func serveNoStores(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, errNoStores.Error(), http.StatusNotImplemented)
}
