package scheduler

import (
	"maps"
	"slices"

	"paas/cluster"
)

// Holdings are the volumes that nodes report to have. A node without an entry has not reported yet.
type Holdings map[cluster.NodeID][]cluster.HeldVolume

// Reattachment names the node that has the data of a volume.
type Reattachment struct {
	Volume *cluster.Volume
	Node   cluster.NodeID
	// Written is set unless the node knows that the volume was never used.
	Written bool
}

// Reattachments returns the volumes whose records lag behind the nodes' reports, as after a restore of the state.
//
// A volume without a node, or whose node is gone, goes to the only member that has it. That waits until all nodes that
// are up have reported, and never happens with two holders. A volume that has data on its own node becomes written.
func (h Holdings) Reattachments(s *cluster.State) (out []Reattachment) {
	complete := h.complete(s)
	for v := range s.Volumes() {
		if v.Destroyed || v.Incomplete {
			continue
		}
		ref := s.RefOf(v)
		own, err := s.Node(v.Node)
		if err == nil && own.State != cluster.NodeDown {
			i := ref.Find(h[v.Node])
			if i >= 0 && !v.Written && used(h[v.Node][i]) && s.HolderOf(v) == nil { // if a replica uses the volume, its agent reports the write
				out = append(out, Reattachment{v, v.Node, true})
			}
			continue
		}
		if holders := h.holders(s, v); complete && len(holders) == 1 && (err != nil || holders[0].Succeeds(own)) {
			held := h[holders[0].ID]
			out = append(out, Reattachment{v, holders[0].ID, used(held[ref.Find(held)])})
		}
	}
	return out
}

func used(h cluster.HeldVolume) bool { return h.Content != cluster.ContentUnused }

// complete reports whether every node that is up and able to report has done so.
func (h Holdings) complete(s *cluster.State) bool {
	for n := range s.Nodes() {
		if _, reported := h[n.ID]; !reported && n.Apps && n.State != cluster.NodeDown && n.Supports(cluster.LevelRecovery) {
			return false
		}
	}
	return true
}

// holders returns the members that have v, apart from its own node.
func (h Holdings) holders(s *cluster.State, v *cluster.Volume) (out []*cluster.Node) {
	ref := s.RefOf(v)
	for n := range s.Nodes() {
		if n.ID != v.Node && n.Apps && ref.Find(h[n.ID]) >= 0 {
			out = append(out, n)
		}
	}
	return out
}

// Orphan is a volume that a node has, and that the state does not place there.
type Orphan struct {
	cluster.HeldVolume
	Node cluster.NodeID
	// CopyOf is the same volume in the state, on another node or on none; nil if the state does not know it.
	CopyOf *cluster.Volume
}

// Orphans returns the orphaned volumes of all members, ordered by node.
func (h Holdings) Orphans(s *cluster.State) (out []Orphan) {
	byID := map[cluster.VolumeID][]*cluster.Volume{}
	for v := range s.Volumes() {
		byID[v.ID] = append(byID[v.ID], v)
	}
	for _, node := range slices.Sorted(maps.Keys(h)) {
		if _, err := s.Node(node); err != nil {
			continue
		}
		for i, held := range h[node] {
			orphan, known := Orphan{HeldVolume: held, Node: node}, false
			for _, v := range byID[held.ID] {
				switch {
				case s.RefOf(v).Find(h[node]) != i:
				case v.Node == node:
					known = true
				case !v.Destroyed:
					orphan.CopyOf = v
				}
			}
			if !known {
				out = append(out, orphan)
			}
		}
	}
	return out
}

// Missing reports whether v was written and its node has reported that the data is not there.
func (h Holdings) Missing(s *cluster.State, v *cluster.Volume) bool {
	held, reported := h[v.Node]
	if !reported || !v.Written || v.Destroyed {
		return false
	}
	ref := s.RefOf(v)
	i := ref.Find(held)
	return i < 0 || held[i].Content.Lacks(ref.Mount)
}
