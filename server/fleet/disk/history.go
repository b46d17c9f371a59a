package disk

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/wait"
)

const (
	// The leader measures each node after measureInterval. It looks for nodes that are due, and for new volumes, after
	// searchInterval.
	measureInterval, searchInterval = time.Hour, 10 * time.Minute
	// restFactor limits the time that a node spends on measurements to 1%. Docker reads the metadata of all files for one.
	restFactor = 100
	// measureTimeout limits one measurement, so that a hung disk does not hold up the other nodes.
	measureTimeout = 5 * time.Minute
	// sampledApps limits the series of a node to those of its largest apps.
	sampledApps = 50
)

// history has the latest measurement of each node, from which the leader derives metrics.
type history struct {
	mu    sync.Mutex
	nodes map[cluster.NodeID]measurement // guarded by mu
}

type measurement struct {
	at time.Time
	// owners has the identity of each of apps, because a name may pass to another app.
	apps    []api.AppDiskUse
	owners  []cluster.AppID
	volumes map[cluster.VolumeID]int64
}

// add keeps a measurement, unless Docker has failed and it has no sizes at all.
func (h *history) add(st *cluster.State, node cluster.NodeID, usage *api.DiskUsage) {
	if usage.Problem != "" && len(usage.Volumes) == 0 {
		return
	}
	x := measurement{at: time.Now(), apps: slices.Clone(usage.Apps[:min(len(usage.Apps), sampledApps)]), volumes: usage.Volumes}
	for _, use := range x.apps {
		x.owners = append(x.owners, st.IdentityOf(use.App))
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.nodes == nil {
		h.nodes = map[cluster.NodeID]measurement{}
	}
	h.nodes[node] = x
}

// due returns the nodes whose measurement is old, or older than one of their volumes.
func (h *history) due(st *cluster.State) (all []cluster.NodeID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	changed := map[cluster.NodeID]bool{}
	for v := range st.Volumes() {
		changed[v.Node] = changed[v.Node] || v.CreatedAt.After(h.nodes[v.Node].at)
	}
	for n := range st.Nodes() {
		if n.State == cluster.NodeUp && (changed[n.ID] || time.Since(h.nodes[n.ID].at) >= measureInterval) {
			all = append(all, n.ID)
		}
	}
	return all
}

func (h *history) samples(st *cluster.State) (all []metric.SampleSet) {
	h.mu.Lock()
	defer h.mu.Unlock()
	add := func(name string, bytes int64, labels ...string) {
		all = append(all, metric.SampleSet{Labels: labels, Names: []string{name}, Values: []float64{float64(bytes)}})
	}
	for n := range st.Nodes() {
		x := h.nodes[n.ID]
		for i, use := range x.apps {
			if st.IdentityOf(use.App) == x.owners[i] {
				add(metric.AppDisk, use.TotalBytes(), "app", string(use.App), "node", n.Name)
			}
		}
	}
	for v := range st.Volumes() {
		if bytes, measured := h.nodes[v.Node].volumes[v.ID]; measured && !v.Destroyed {
			add(metric.VolumeSize, bytes, "app", string(v.App), "volume", string(v.Name))
		}
	}
	return all
}

// measureNodes measures one node at a time, until ctx ends.
func (m *Manager) measureNodes(ctx context.Context) error {
	restsUntil := map[cluster.NodeID]time.Time{}
	for wait.Sleep(ctx, searchInterval) == nil {
		for _, node := range m.history.due(m.Store.State()) {
			began := time.Now()
			if began.Before(restsUntil[node]) {
				continue
			}
			limited, cancel := context.WithTimeout(ctx, measureTimeout)
			if _, err := m.request(limited, http.MethodGet, string(node)); err != nil && ctx.Err() == nil {
				m.Log.Debug("failed to measure a disk", "node", string(node), "err", err)
			}
			cancel()
			restsUntil[node] = began.Add(restFactor * time.Since(began))
		}
	}
	return nil
}
