package cluster

import (
	"slices"
	"strings"
)

// LevelSharedVolumes is the feature level of Volume.Shared.
const LevelSharedVolumes = 4

// Attachment is the path at which a process type mounts a volume.
type Attachment struct {
	Process ProcessType `json:"process"`
	Path    string      `json:"path"`
	// Guest is the app of Process if that is not the volume's own app.
	Guest AppName `json:"guest,omitempty"`
}

// Attached reports whether v is attached to a process type.
func (v *Volume) Attached() bool { return v.Process != "" }

// Attachments returns the process types that mount v, in the order in which they were attached.
func (v *Volume) Attachments() []Attachment {
	if !v.Attached() {
		return nil
	}
	return append([]Attachment{{Process: v.Process, Path: v.Path}}, v.Shared...)
}

// SetAttachments replaces the attachments of v. Without any, it detaches v.
func (v *Volume) SetAttachments(all ...Attachment) {
	v.Process, v.Path, v.Shared = "", "", nil
	if len(all) > 0 {
		v.Process, v.Path, v.Shared = all[0].Process, all[0].Path, append(v.Shared, all[1:]...)
	}
}

// PathFor returns the path at which process type t mounts v; "" if it does not.
func (v *Volume) PathFor(t ProcessType) string {
	if v.Process == t {
		return v.Path
	}
	if i := slices.IndexFunc(v.Shared, func(a Attachment) bool { return a.Process == t }); i >= 0 {
		return v.Shared[i].Path
	}
	return ""
}

// WithinPath reports whether the clean path p is dir or is below it.
func WithinPath(p, dir string) bool { return p == dir || strings.HasPrefix(p, dir+"/") }

// AttachedTo returns the volumes of a process type, oldest first.
func (s *State) AttachedTo(app AppName, t ProcessType) []*Volume {
	var out []*Volume
	for v := range s.VolumesOf(app) {
		if (v.Process == t || v.PathFor(t) != "") && !v.Destroyed {
			out = append(out, v)
		}
	}
	return out
}

// Colocated returns the volumes that must be on one node because of process type t: its own, those of the types that
// share one of them, and so on.
func (s *State) Colocated(app AppName, t ProcessType) []*Volume {
	all := s.AttachedTo(app, t)
	for i := 0; i < len(all); i++ {
		for _, a := range all[i].Attachments() {
			for _, v := range s.AttachedTo(app, a.Process) {
				if !slices.Contains(all, v) {
					all = append(all, v)
				}
			}
		}
	}
	return all
}

// Holders returns the allocations that hold a volume and may be alive on a member of the cluster, whatever the node's
// state. Only a shared volume has more than one.
func (s *State) Holders(v *Volume) []*Allocation {
	var all []*Allocation
	for a := range s.AllocationsOf(v.App) {
		if !a.Live() || !a.Holds(v.ID) {
			continue
		}
		if _, member := s.nodes.get(a.Node); member {
			all = append(all, a)
		}
	}
	return all
}

// HolderOf returns the first of Holders, or nil.
func (s *State) HolderOf(v *Volume) *Allocation {
	if all := s.Holders(v); len(all) > 0 {
		return all[0]
	}
	return nil
}

// HeldAgainst reports whether an allocation must end before a replica of type t may mount v. Replicas of the other
// types that share v need not, if they are on its node.
func (s *State) HeldAgainst(v *Volume, t ProcessType) bool {
	return slices.ContainsFunc(s.Holders(v), func(a *Allocation) bool {
		return a.Type == t || v.PathFor(a.Type) == "" || a.Node != v.Node
	})
}
