package cluster

import (
	"slices"
	"strings"
)

// IsLiveMove reports whether c belongs to a move that begins while the volumes are in use. A move that was begun below
// LevelLiveMoves has one volume, and stops its process types at once.
func (c *VolumeCopy) IsLiveMove() bool { return len(c.Volumes) > 0 }

// VolumesToMove returns v, followed by the volumes that must be on its node and are not on the node to yet.
func (s *State) VolumesToMove(v *Volume, to NodeID) []*Volume {
	return slices.DeleteFunc(s.ColocatedWith(v), func(other *Volume) bool { return other != v && other.Node == to })
}

// VolumeNames returns the names of volumes, in the same order.
func VolumeNames(volumes []*Volume) (names []VolumeName) {
	for _, v := range volumes {
		names = append(names, v.Name)
	}
	return names
}

// VolumeList returns "volume a" or "volumes a, b and c". It needs at least one name.
func VolumeList(names []VolumeName) string {
	last := len(names) - 1
	if last == 0 {
		return "volume " + string(names[0])
	}
	var others []string
	for _, name := range names[:last] {
		others = append(others, string(name))
	}
	return "volumes " + strings.Join(others, ", ") + " and " + string(names[last])
}

// ActiveAttachments returns the attachments of v whose process types may get a replica: they are not stopped, and are in
// the current release or may come with a running deployment.
func (s *State) ActiveAttachments(v *Volume) []Attachment {
	return slices.DeleteFunc(v.Attachments(), func(a Attachment) bool {
		app := s.LookupApp(v.AppOf(a))
		if app == nil || app.Stops(a.Process) {
			return true
		}
		var released bool
		if r, err := s.Release(app.Name, app.Current); err == nil {
			_, released = r.Processes[a.Process]
		}
		return !released && s.ActiveDeployment(app.Name) == nil
	})
}

// moveObstacle is CopyObstacle for a live move. An obstacle to one of its volumes is an obstacle to all.
func (s *State) moveObstacle(v *Volume) error {
	targets := s.CopyTargets(v.Copy.ID)
	if len(targets) != len(v.Copy.Volumes) {
		return v.rolledBack().Because("a destination volume was destroyed")
	}
	for _, target := range targets {
		if err := s.missingForCopy(target); err != nil {
			return err
		}
		source := s.VolumeByID(target.App, target.Copy.Source)
		failed := v.rolledBack().WithHint("run the command again")
		if source.Name != target.Copy.From {
			return failed.Because("volume %s was replaced", target.Copy.From)
		}
		if app := s.LookupApp(source.App); app.Pair != nil || app.Upgrade != nil {
			return v.rolledBack().Because("database %s got a standby, or is being upgraded", app.Name)
		}
		for _, other := range s.VolumesToMove(source, target.Node) {
			if !slices.ContainsFunc(targets, func(t *Volume) bool { return t.Copy.Source == other.ID }) {
				return failed.Because("volume %s was attached meanwhile, and has to move too", other.Name)
			}
		}
		phase := target.Copy.Phase
		if active := s.ActiveAttachments(source); len(active) > 0 && (phase == CopyStopping || phase == CopyWriting) {
			return failed.Because("%s was started and may modify the data", active[0])
		}
		if a := s.HolderOf(source); a != nil && phase == CopyWriting {
			return failed.Because("%s was started and may modify the data", a.Instance())
		}
	}
	return nil
}
