package observe

import (
	"bytes"
	"context"
	"io"
	"net/http"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/telemetry"
)

// replicateBatch sends a batch to every server. A server that misses it detects the gap at the next batch.
func (c *collector) replicateBatch(ctx context.Context, b *telemetry.Batch) {
	if b == nil {
		return
	}
	data := b.AppendPacked(make([]byte, 0, packedSize(b)))
	c.queueBatch(b.After, b.At, data)
	if c.onMetrics != nil {
		c.onMetrics(b.Moments)
	}
	if !c.Store.State().Supports(cluster.LevelPackedMetrics) {
		var text bytes.Buffer
		if err := b.Encode(&text); err != nil {
			c.Log.Error("dropped metrics that could not be encoded", "err", err)
			return
		}
		data = text.Bytes()
	}
	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()
	var g errgroup.Group
	for _, id := range c.OtherServers() {
		if id == c.Self {
			continue
		}
		g.Go(func() error {
			if err := c.sendBatch(ctx, id, data); err != nil {
				c.Log.Debug("a server did not accept metrics", "server", id, "err", err)
			}
			return nil
		})
	}
	_ = g.Wait() // the goroutines always return nil
}

// packedSize estimates the bytes of a packed batch, so that its buffer rarely has to grow.
func packedSize(b *telemetry.Batch) int {
	const setBytes, valueBytes = 80, 5
	n := 4 << 10 // for names
	for _, m := range b.Moments {
		for i := range m.Readings {
			n += setBytes + valueBytes*len(m.Readings[i].Values)
		}
	}
	return n
}

func (c *collector) sendBatch(ctx context.Context, server cluster.NodeID, data []byte) error {
	resp, err := c.peers.Request(ctx, server, http.MethodPost, "/measurements", bytes.NewReader(data))
	if err != nil {
		return err
	}
	if capacity, ok := telemetry.CapacityOf(resp.Header); ok {
		c.mu.Lock()
		c.capacities[server] = capacity
		c.mu.Unlock()
	}
	return resp.Body.Close()
}

// serveBatch receives a batch from the leader, and responds with the capacity of the local store.
func (c *collector) serveBatch(w http.ResponseWriter, r *http.Request) {
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxCopy))
	var b *telemetry.PackedBatch
	if err == nil {
		b, err = telemetry.ParseBatch(data)
	}
	if err == nil { // a malformed batch would block the queue
		err = b.Each(func(*telemetry.PackedSet) error { return nil })
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c.queueBatch(b.After, b.At, b.Data)
	if capacity, ok := c.stores.Capacity(); ok {
		capacity.SetHeader(w.Header())
	}
	w.WriteHeader(http.StatusNoContent)
}

// capacitySamples returns how full the servers' metrics stores are. The caller holds mu.
func (c *collector) capacitySamples(st *cluster.State) (all []metric.SampleSet) {
	if c.stores != nil {
		if own, ok := c.stores.Capacity(); ok {
			c.capacities[c.Self] = own
		}
	}
	for id, capacity := range c.capacities { // map order does not matter
		n, err := st.Node(id)
		if err != nil || !n.Server || n.State == cluster.NodeDown {
			delete(c.capacities, id)
			continue
		}
		set := metric.SampleSet{Labels: []string{"node", n.Name, "zone", n.Zone}}
		set.Add(metric.StoreSeries, float64(capacity.Series))
		set.Add(metric.StoreSeriesLimit, float64(capacity.Limit))
		set.Add(metric.StoreSeriesDropped, float64(capacity.Dropped))
		all = append(all, set)
	}
	return all
}
