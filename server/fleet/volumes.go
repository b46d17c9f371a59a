package fleet

import (
	"maps"
	"slices"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/scheduler"
)

// VolumeReports holds the lists of volumes that nodes have reported to the leader. The zero value is ready for use,
// and it is safe for concurrent use.
type VolumeReports struct {
	mu      sync.Mutex
	reports map[cluster.NodeID]*mesh.VolumeReport // a report is never changed
	filled  map[cluster.VolumeID]time.Time        // when recent copies were complete
}

// KnownHoldings is like Holdings, but leaves out nodes whose engine does not respond.
func (vr *VolumeReports) KnownHoldings(st *cluster.State) scheduler.Holdings {
	all := vr.Holdings(st)
	vr.mu.Lock()
	defer vr.mu.Unlock()
	maps.DeleteFunc(all, func(id cluster.NodeID, _ []cluster.HeldVolume) bool {
		return vr.reports[id] == nil || vr.reports[id].Unknown
	})
	return all
}

// record stores a report. nil drops the last report, for a node that begins a new session.
func (vr *VolumeReports) record(node cluster.NodeID, r *mesh.VolumeReport) {
	vr.mu.Lock()
	defer vr.mu.Unlock()
	if vr.reports == nil {
		vr.reports = map[cluster.NodeID]*mesh.VolumeReport{}
	}
	vr.reports[node] = r
	if r == nil {
		delete(vr.reports, node)
	}
}

// dropDestroyed removes destroyed volumes from a node's report, where they would look like orphans until the next
// report.
func (vr *VolumeReports) dropDestroyed(st *cluster.State, node cluster.NodeID, gone []cluster.VolumeID) {
	vr.mu.Lock()
	defer vr.mu.Unlock()
	for _, v := range st.DestroyedOn(node) {
		if r := vr.reports[node]; r != nil && slices.Contains(gone, v.ID) {
			if i := st.RefOf(v).Find(r.Held); i >= 0 {
				vr.reports[node] = &mesh.VolumeReport{Held: slices.Delete(slices.Clone(r.Held), i, i+1), Offers: r.Offers}
			}
		}
	}
}

// forget drops the reports of an earlier leader term.
func (vr *VolumeReports) forget() {
	vr.mu.Lock()
	defer vr.mu.Unlock()
	clear(vr.reports)
}

// Holdings returns the reports of members. A node whose engine does not respond counts as holding nothing.
func (vr *VolumeReports) Holdings(st *cluster.State) scheduler.Holdings {
	vr.mu.Lock()
	defer vr.mu.Unlock()
	maps.DeleteFunc(vr.reports, func(id cluster.NodeID, _ *mesh.VolumeReport) bool { return st.WasRemoved(id) })
	all := scheduler.Holdings{}
	for id, r := range vr.reports {
		all[id] = r.Held
		foreign := func(h cluster.HeldVolume) bool {
			return h.Location.Disk != "" && h.DockerName == "" && !mayClaim(st, id, h)
		}
		if slices.ContainsFunc(r.Held, foreign) {
			all[id] = slices.DeleteFunc(slices.Clone(r.Held), foreign)
		}
	}
	return all
}

// mayClaim reports whether a volume that a node has merely found on a disk counts as its own. The disk may be a share, on
// which another node writes to it. So the state must place it there, or its node must be absent after a recovery.
func mayClaim(st *cluster.State, node cluster.NodeID, h cluster.HeldVolume) bool {
	for v := range st.Volumes() {
		if v.ID != h.ID || v.Born() != h.Born || v.Location != h.Location {
			continue
		}
		own, gone := st.Node(v.Node)
		settings := st.BackupSettings()
		return v.Node == node || settings != nil && v.CreatedAt.Before(settings.RestoredAt) && (gone != nil || own.State == cluster.NodeDown)
	}
	return false
}

// Offers returns the directories that a node offers, which the caller must not modify, and whether it has reported.
func (vr *VolumeReports) Offers(node cluster.NodeID) (all []cluster.OfferStatus, reported bool) {
	vr.mu.Lock()
	defer vr.mu.Unlock()
	if r := vr.reports[node]; r != nil {
		return r.Offers, true
	}
	return nil, false
}

// reportDelay is the time that a node may take to report a volume that a copy has just filled.
const reportDelay = 30 * time.Second

// NoteFilled records that a copy into a volume is complete, so that an older report does not make it look lost.
func (vr *VolumeReports) NoteFilled(id cluster.VolumeID) {
	vr.mu.Lock()
	defer vr.mu.Unlock()
	if vr.filled == nil {
		vr.filled = map[cluster.VolumeID]time.Time{}
	}
	maps.DeleteFunc(vr.filled, func(_ cluster.VolumeID, at time.Time) bool { return time.Since(at) >= reportDelay })
	vr.filled[id] = time.Now()
}

// Missing reports whether the node of a written volume has reported that it lacks the data.
func (vr *VolumeReports) Missing(st *cluster.State, v *cluster.Volume) bool {
	vr.mu.Lock()
	r, filled := vr.reports[v.Node], vr.filled[v.ID]
	vr.mu.Unlock()
	if r == nil || r.Unknown || time.Since(filled) < reportDelay {
		return false
	}
	if a := st.HolderOf(v); a != nil && st.RefOf(v).Find(r.Held) < 0 &&
		(a.Observed.State == cluster.AllocationHealthy || a.Observed.State == cluster.AllocationStarting && a.Observed.ContainerID != "") {
		return false // a container has the volume, so the report is from before its creation
	}
	return scheduler.Holdings{v.Node: r.Held}.Missing(st, v)
}

func (vr *VolumeReports) samples(st *cluster.State) (all []metric.SampleSet) {
	for v := range st.Volumes() {
		if v.Written && !v.Destroyed {
			r := metric.SampleSet{Labels: []string{"app", string(v.App), "volume", string(v.Name)}}
			r.Add(metric.VolumeMissing, metric.BoolValue(vr.Missing(st, v)))
			all = append(all, r)
		}
	}
	return all
}
