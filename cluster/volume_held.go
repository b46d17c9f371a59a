package cluster

import (
	"fmt"
	"slices"
)

// HeldVolume is a volume of the cluster as a node finds it in its container engine. It never goes through Raft.
type HeldVolume struct {
	ID VolumeID `json:"id"`
	// App and Name are the values that the volume had when the node created it.
	App  AppName    `json:"app"`
	Name VolumeName `json:"name"`
	// Born is Volume.Born; 0 if an older version created it.
	Born       int64         `json:"-" cbor:"born,omitempty"`
	DockerName string        `json:"docker_name"`
	Content    VolumeContent `json:"content,omitempty"`
}

// VolumeContent describes a volume's directory.
type VolumeContent string

// The contents of a volume.
const (
	ContentUnknown VolumeContent = ""        // paas has no access to the directory
	ContentData    VolumeContent = "data"    // it is not empty
	ContentUnused  VolumeContent = "unused"  // it has always been empty
	ContentEmptied VolumeContent = "emptied" // its replica emptied it, or it was empty when the node first looked
	ContentLost    VolumeContent = "lost"    // it is gone, or was emptied or replaced while no replica used it
)

// Lacks reports whether a volume with content c lacks the data that m expects. A database never empties its volume.
func (c VolumeContent) Lacks(m Mount) bool {
	return c == ContentLost || c == ContentEmptied && m.Database && !m.Fresh
}

// VolumeRef identifies a volume to a node. An ID is not enough: older versions repeated IDs after a restore.
type VolumeRef struct {
	App AppName
	Mount
}

// Find returns the index of the volume that r refers to, or -1. If either side lacks Born, the ID is enough for a
// written volume; a fresh volume must also have the same app and name.
func (r VolumeRef) Find(held []HeldVolume) int {
	if i := slices.IndexFunc(held, func(h HeldVolume) bool { return h.ID == r.Volume && h.Born == r.Born && r.Born != 0 }); i >= 0 {
		return i
	}
	found := -1
	for i, h := range held {
		switch {
		case h.ID != r.Volume || h.Born != 0 && r.Born != 0:
		case h.App == r.App && h.Name == r.Name:
			return i
		case !r.Fresh && found < 0:
			found = i
		}
	}
	return found
}

// Born distinguishes v from another volume with the same ID. It is 0 for a volume without a creation time.
func (v *Volume) Born() int64 {
	if v.CreatedAt.IsZero() {
		return 0
	}
	return v.CreatedAt.UnixNano()
}

// RefOf identifies v to a node.
func (s *State) RefOf(v *Volume) VolumeRef {
	app, _ := s.apps.get(v.App)
	database := app != nil && app.Service != nil
	return VolumeRef{v.App, Mount{Volume: v.ID, Name: v.Name, Path: v.Path, Fresh: !v.Written, Born: v.Born(), Database: database}}
}

// VolumeByID returns the record of an app's volume, or nil.
func (s *State) VolumeByID(app AppName, id VolumeID) *Volume {
	v, _ := s.volumes.get(sequenceKey(app, id))
	return v
}

// Succeeds reports whether n is the host of old under a new node ID: old is down, and n has its name and address.
func (n *Node) Succeeds(old *Node) bool {
	return n.ID != old.ID && old.State == NodeDown && n.Name == old.Name && n.Address == old.Address && n.Address != ""
}

// AcceptLossAdvice returns the command that replaces a missing volume with an empty one. volume is its name or ID.
func AcceptLossAdvice(app AppName, volume string) string {
	return "paas volumes accept-loss " + volume + " -a " + string(app)
}

// NoStandbyHas returns an error if v is the volume of a primary whose standby may still have the data.
func (a *App) NoStandbyHas(v *Volume) error {
	if a.Pair == nil || a.Pair.Phase == PairEnding || v.Name != a.Service.Volume() {
		return nil
	}
	return Conflict("standby", "volume %s was not replaced", v.Name).Because("it is the primary's, and the standby may have the data").
		WithHint(fmt.Sprintf("let the standby take over: paas services fail-over %s\nif both are lost: paas services restore %[1]s NEW\n"+
			"or give the standby up first: paas services standby %[1]s off --accept-loss", a.Name))
}
