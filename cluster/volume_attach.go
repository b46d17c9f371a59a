package cluster

import (
	"cmp"
	"slices"
	"strings"

	"paas/cluster/radix"
)

// Attachment is the path at which a process type mounts a volume.
type Attachment struct {
	Process ProcessType `json:"process"`
	Path    string      `json:"path"`
	// Guest is the app of Process if that is not the volume's own app.
	Guest AppName `json:"guest,omitempty"`
}

// String names the process type: "web", or "blog-worker/main" for a guest.
func (a Attachment) String() string {
	if a.Guest != "" {
		return string(a.Guest) + "/" + string(a.Process)
	}
	return string(a.Process)
}

// AppOf returns the app of one of v's attachments.
func (v *Volume) AppOf(a Attachment) AppName { return cmp.Or(a.Guest, v.App) }

// Attached reports whether v is attached to a process type, of its own app or of a guest.
func (v *Volume) Attached() bool { return v.Process != "" || len(v.Shared) > 0 }

// Attachments returns the process types that mount v: the first of its own app, and then the others in the order in
// which they were attached. A type appears once for each of its paths.
func (v *Volume) Attachments() []Attachment {
	if v.Process == "" {
		return slices.Clone(v.Shared)
	}
	return append([]Attachment{{Process: v.Process, Path: v.Path}}, v.Shared...)
}

// FirstAttachment returns the first of Attachments, or the zero Attachment.
func (v *Volume) FirstAttachment() Attachment {
	if v.Process == "" && len(v.Shared) > 0 {
		return v.Shared[0]
	}
	return Attachment{Process: v.Process, Path: v.Path}
}

// SetAttachments replaces the attachments of v. Without any, it detaches v.
func (v *Volume) SetAttachments(all ...Attachment) {
	v.Process, v.Path, v.Shared = "", "", nil
	for _, a := range all {
		if a.Guest == "" && v.Process == "" {
			v.Process, v.Path = a.Process, a.Path
			continue
		}
		v.Shared = append(v.Shared, a)
		if a.Guest != "" && !slices.Contains(v.Guests, a.Guest) {
			v.Guests = slices.Sorted(slices.Values(append(slices.Clone(v.Guests), a.Guest)))
		}
	}
}

// PathFor returns the first path at which process type t of v's own app mounts v; "" if it does not.
func (v *Volume) PathFor(t ProcessType) string { return v.PathIn(v.App, t) }

// PathIn returns the first path at which process type t of an app mounts v; "" if it does not.
func (v *Volume) PathIn(app AppName, t ProcessType) string {
	if v.Process == t && v.App == app {
		return v.Path
	}
	if i := slices.IndexFunc(v.Shared, func(a Attachment) bool { return a.Process == t && v.AppOf(a) == app }); i >= 0 {
		return v.Shared[i].Path
	}
	return ""
}

// Resuming reports whether process types are stopped for a move into v.
func (v *Volume) Resuming() bool { return v.Resumes != "" || len(v.GuestsResume) > 0 }

// ClearResumes forgets the process types that are stopped for a move into v.
func (v *Volume) ClearResumes() { v.Resumes, v.AlsoResumes, v.GuestsResume = "", nil, nil }

// WithinPath reports whether the clean path p is dir or is below it.
func WithinPath(p, dir string) bool { return p == dir || strings.HasPrefix(p, dir+"/") }

// AttachedTo returns the volumes of a process type: those of its app, oldest first, and then those that it mounts as
// a guest.
func (s *State) AttachedTo(app AppName, t ProcessType) []*Volume {
	var out []*Volume
	for v := range s.VolumesOf(app) {
		if (v.Process == t || v.PathFor(t) != "") && !v.Destroyed {
			out = append(out, v)
		}
	}
	if a, ok := radix.Get(s.apps, app); !ok || a.Project == nil {
		return out
	}
	for v := range radix.Values(s.guestVolumes) {
		if v.App != app && v.PathIn(app, t) != "" {
			out = append(out, v)
		}
	}
	return out
}

// VolumeMount is a volume at one path of a process type. The volume belongs to another app if the type is a guest.
type VolumeMount struct {
	Volume *Volume
	Path   string
}

// MountsOf returns the volumes of AttachedTo, once for each of their paths.
func (s *State) MountsOf(app AppName, t ProcessType) (all []VolumeMount) {
	for _, v := range s.AttachedTo(app, t) {
		for _, a := range v.Attachments() {
			if a.Process == t && v.AppOf(a) == app {
				all = append(all, VolumeMount{v, a.Path})
			}
		}
	}
	return all
}

// VolumeMountedBy returns the volume that a Mount of one of an app's allocations refers to, or nil.
func (s *State) VolumeMountedBy(app AppName, id VolumeID) *Volume {
	if v := s.VolumeByID(app, id); v != nil {
		return v
	}
	for v := range radix.Values(s.guestVolumes) {
		if v.ID == id && slices.Contains(v.Guests, app) {
			return v
		}
	}
	return nil
}

// Colocated returns the volumes that must be on one node because of process type t: its own, those of the types that
// share one of them, and so on.
func (s *State) Colocated(app AppName, t ProcessType) []*Volume {
	return s.addColocated(s.AttachedTo(app, t))
}

// ColocatedWith returns v and the volumes that must be on its node.
func (s *State) ColocatedWith(v *Volume) []*Volume { return s.addColocated([]*Volume{v}) }

func (s *State) addColocated(all []*Volume) []*Volume {
	for i := 0; i < len(all); i++ {
		for _, a := range all[i].Attachments() {
			for _, v := range s.AttachedTo(all[i].AppOf(a), a.Process) {
				if !slices.ContainsFunc(all, func(o *Volume) bool { return o.App == v.App && o.ID == v.ID }) {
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
	for _, app := range append([]AppName{v.App}, v.Guests...) {
		for a := range s.AllocationsOf(app) {
			if !a.Live() || !a.Holds(v.ID) {
				continue
			}
			if _, member := radix.Get(s.nodes, a.Node); member {
				all = append(all, a)
			}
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

// HeldAgainst reports whether an allocation must end before a replica of an app's type t may mount v. Replicas of the
// other types that share v need not, if they are on its node.
func (s *State) HeldAgainst(v *Volume, app AppName, t ProcessType) bool {
	if v.PathIn(app, t) == KeptDir {
		for a := range s.ReplicasOf(app) {
			if _, member := radix.Get(s.nodes, a.Node); member && a.Live() && a.Type == t && s.HandsOver(a, v) {
				return true
			}
		}
	}
	return slices.ContainsFunc(s.Holders(v), func(a *Allocation) bool {
		return a.App == app && a.Type == t || v.PathIn(a.App, a.Type) == "" || a.Node != v.Node
	})
}

// RenameGuest updates the volumes that an app mounts as a guest. If to is "", the app is gone and is removed from them.
func (d *Draft) RenameGuest(from, to AppName) {
	for found := range d.State().Volumes() {
		v := *found
		isFrom := func(a Attachment) bool { return a.Guest == from }
		if !slices.Contains(v.Guests, from) && !slices.ContainsFunc(v.GuestsResume, isFrom) {
			continue
		}
		v.Guests, v.GuestsResume = nil, renameGuest(v.GuestsResume, from, to)
		for _, guest := range found.Guests {
			if guest == from {
				guest = to
			}
			if guest != "" {
				v.Guests = append(v.Guests, guest)
			}
		}
		slices.Sort(v.Guests)
		v.SetAttachments(renameGuest(v.Attachments(), from, to)...)
		d.PutVolume(v)
	}
}

func renameGuest(all []Attachment, from, to AppName) (out []Attachment) {
	for _, a := range all {
		if a.Guest == from {
			a.Guest = to
			if to == "" {
				continue
			}
		}
		out = append(out, a)
	}
	return out
}
