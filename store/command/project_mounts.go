package command

import (
	"slices"

	"paas/cluster"
)

// The mounts of a Compose service change with its release, and change back if that fails or is rolled back. Otherwise
// a release could run with its data at another path, or attached to another process type, and start empty.

// setMounts replaces the mounts of an app. It skips volumes that no longer exist.
func (b By) setMounts(d *cluster.Draft, app cluster.AppName, want []cluster.ServiceMount) error {
	volumes := map[cluster.VolumeID]*cluster.Volume{}
	for v := range d.State().Volumes() {
		if !v.Destroyed {
			volumes[v.ID] = v
		}
	}
	for _, m := range d.State().MountSetOf(app).All {
		// A detach removes all paths of a volume, so an earlier one may have removed m.
		if v := volumes[m.Volume]; !slices.Contains(want, m) && slices.Contains(d.State().MountSetOf(app).All, m) {
			if err := applyNested(d, DetachVolume{By: b, App: v.App, Name: v.Name, Process: m.Process, Guest: app}); err != nil {
				return err
			}
		}
	}
	for _, m := range want {
		if v := volumes[m.Volume]; v != nil {
			attach := AttachVolume{By: b, App: v.App, Name: v.Name, Process: m.Process, Path: m.Path, Share: true, Guest: app}
			if err := applyNested(d, attach); err != nil {
				return err
			}
		}
	}
	return nil
}

// switchMounts gives an app the mounts of release next, after it has recorded the present ones in the other releases.
func (b By) switchMounts(d *cluster.Draft, app cluster.AppName, next cluster.ReleaseVersion, want []cluster.ServiceMount) error {
	now := d.State().MountSetOf(app)
	for _, found := range slices.Collect(d.State().Releases(app)) {
		if r := *found; r.Version == next {
			r.Mounts = nil
			d.PutRelease(r)
		} else if r.Mounts == nil {
			r.Mounts = now
			d.PutRelease(r)
		}
	}
	return b.setMounts(d, app, want)
}

// restoredMounts returns the mounts with which an earlier release runs again: its own, and the volumes that were added
// since, whose data it would otherwise hide.
func restoredMounts(s *cluster.State, r *cluster.Release) []cluster.ServiceMount {
	all := slices.Clone(r.Mounts.All)
	for _, m := range s.MountSetOf(r.App).All {
		if _, runs := r.Processes[m.Process]; !runs && r.Declaration != nil {
			m.Process = r.Declaration.Type()
		}
		if !slices.ContainsFunc(r.Mounts.All, func(o cluster.ServiceMount) bool { return o.Volume == m.Volume || o.Path == m.Path }) {
			all = append(all, m)
		}
	}
	return all
}

// revertMounts gives an app the mounts of the release that serves, after a later one has failed. If that is refused,
// it stops the release's processes, which must not start without their data.
func (b By) revertMounts(d *cluster.Draft, name cluster.AppName) {
	app, err := liveApp(d, name)
	if err != nil {
		return
	}
	r, err := d.State().Release(name, app.Current)
	if err != nil || r.Mounts == nil || d.State().ActiveDeployment(name) != nil {
		return
	}
	if err := b.switchMounts(d, name, r.Version, r.Mounts.All); err != nil {
		_ = applyNested(d, Stop{By: b, App: name}) // the app is live and has a release
		b.event(d, cluster.Event{Action: "volume.detached", App: name,
			Text: clip("the app is stopped, because its volumes cannot be attached again: "+err.Error(), maxFailure)})
	}
}
