package server

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/scheduler"
)

// volumeMemory holds what the leader knows of volumes apart from the state. The zero value is ready for use, and it
// is safe for concurrent use.
type volumeMemory struct {
	mu      sync.Mutex
	reports map[cluster.NodeID]*mesh.VolumeReport // guarded by mu, as is the rest; a report is never changed
	copies  map[copyTarget]int                    // how many requests of this server are filling a volume
	filled  map[cluster.VolumeID]time.Time        // when recent copies were complete

	followers sync.Map     // *copyFollower by cluster.CopyID, until the copy's worker takes it
	patience  atomic.Int64 // replaces copyPatience in tests
}

// heard stores a report. nil drops the last one, for a node that begins a new session.
func (m *volumeMemory) heard(node cluster.NodeID, r *mesh.VolumeReport) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.reports == nil {
		m.reports = map[cluster.NodeID]*mesh.VolumeReport{}
	}
	if m.reports[node] = r; r == nil {
		delete(m.reports, node)
	}
}

// removed drops destroyed volumes from a node's report, or they would be orphans until its next one.
func (m *volumeMemory) removed(st *cluster.State, node cluster.NodeID, gone []cluster.VolumeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, v := range st.DestroyedOn(node) {
		if r := m.reports[node]; r != nil && slices.Contains(gone, v.ID) {
			if i := st.RefOf(v).Find(r.Held); i >= 0 {
				m.reports[node] = &mesh.VolumeReport{Held: slices.Delete(slices.Clone(r.Held), i, i+1)}
			}
		}
	}
}

// forget drops the reports of an earlier tenure.
func (m *volumeMemory) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.reports)
}

// holdings returns the reports of members. A node whose engine does not respond counts as holding nothing.
func (m *volumeMemory) holdings(st *cluster.State) scheduler.Holdings {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.reports, func(id cluster.NodeID, _ *mesh.VolumeReport) bool { return st.WasRemoved(id) })
	all := scheduler.Holdings{}
	for id, r := range m.reports {
		all[id] = r.Held
	}
	return all
}

// reportDelay is the time that a node may take to report a volume that a copy has just filled.
const reportDelay = 30 * time.Second

// noteFilled records that a copy into a volume is complete, so that an older report does not make it look lost.
func (m *volumeMemory) noteFilled(id cluster.VolumeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.filled == nil {
		m.filled = map[cluster.VolumeID]time.Time{}
	}
	maps.DeleteFunc(m.filled, func(_ cluster.VolumeID, at time.Time) bool { return time.Since(at) >= reportDelay })
	m.filled[id] = time.Now()
}

// missing reports whether the node of a written volume has said that it lacks the data.
func (m *volumeMemory) missing(st *cluster.State, v *cluster.Volume) bool {
	m.mu.Lock()
	r, filled := m.reports[v.Node], m.filled[v.ID]
	m.mu.Unlock()
	if r == nil || r.Unknown || time.Since(filled) < reportDelay {
		return false
	}
	if a := st.HolderOf(v); a != nil && a.Observed.State == cluster.AllocationHealthy && st.RefOf(v).Find(r.Held) < 0 {
		return false // a container has the volume, so the report is from before its creation
	}
	return scheduler.Holdings{v.Node: r.Held}.Missing(st, v)
}

func (m *volumeMemory) readings(st *cluster.State) (all []cluster.Reading) {
	for v := range st.Volumes() {
		if v.Written && !v.Destroyed {
			r := cluster.Reading{Labels: []string{"app", string(v.App), "volume", string(v.Name)}}
			r.Add(cluster.MetricVolumeMissing, truth(m.missing(st, v)))
			all = append(all, r)
		}
	}
	return all
}
