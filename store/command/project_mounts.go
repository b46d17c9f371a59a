package command

import (
	"fmt"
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
			if _, err := attach.attach(d); err != nil && err != errUnchanged {
				return err
			}
		}
	}
	return nil
}

// switchMounts gives an app the mounts of release next, and records the previous ones in the other releases.
func (b By) switchMounts(d *cluster.Draft, app cluster.AppName, next cluster.ReleaseVersion, want []cluster.ServiceMount) error {
	before := d.State().MountSetOf(app)
	if err := b.setMounts(d, app, want); err != nil {
		return err
	}
	for _, found := range slices.Collect(d.State().Releases(app)) {
		if r := *found; r.Version == next {
			r.Mounts = nil
			d.PutRelease(r)
		} else if r.Mounts == nil {
			r.Mounts = before
			d.PutRelease(r)
		}
	}
	return nil
}

// replaceRecordedMounts makes the mounts that match, in the releases of an app, refer to another volume. A rollback
// would otherwise attach the old data of a volume that has been moved or replaced.
func replaceRecordedMounts(d *cluster.Draft, app cluster.AppName, with cluster.VolumeID, match func(cluster.ServiceMount) bool) {
	for _, found := range slices.Collect(d.State().Releases(app)) {
		if found.Mounts == nil || !slices.ContainsFunc(found.Mounts.All, match) {
			continue
		}
		r := *found
		r.Mounts = &cluster.MountSet{All: slices.Clone(r.Mounts.All)}
		for i, m := range r.Mounts.All {
			if match(m) {
				r.Mounts.All[i].Volume = with
			}
		}
		d.PutRelease(r)
	}
}

// succeedVolume makes the releases of all services of old's project refer to its successor.
func succeedVolume(d *cluster.Draft, old *cluster.Volume, successor cluster.VolumeID) {
	owner, err := d.State().App(old.App)
	if err != nil || owner.Project == nil {
		return
	}
	for _, app := range d.State().Members(owner.Project.Name) { // each app once: order does not matter
		replaceRecordedMounts(d, app.Name, successor, func(m cluster.ServiceMount) bool { return m.Volume == old.ID })
	}
}

// restoredMounts returns the mounts with which an earlier release runs again: its own, and the volumes that were added
// since, whose data it would otherwise hide. It returns nil if they are the present ones.
func restoredMounts(s *cluster.State, r *cluster.Release) (*cluster.MountSet, error) {
	if r.Mounts == nil && r.Declaration == nil {
		return nil, nil
	}
	now := s.MountSetOf(r.App).All
	var all []cluster.ServiceMount
	if r.Mounts != nil {
		all = slices.Clone(r.Mounts.All)
	}
	own := len(all)
	for _, m := range now {
		if !slices.ContainsFunc(all[:own], func(o cluster.ServiceMount) bool { return o.Volume == m.Volume || o.Path == m.Path }) {
			all = append(all, m)
		}
	}
	for i, m := range all {
		if _, runs := r.Processes[m.Process]; !runs && r.Declaration != nil {
			all[i].Process = r.Declaration.Type()
		}
		if !slices.ContainsFunc(now, func(o cluster.ServiceMount) bool { return o.Volume == m.Volume }) {
			if err := checkRestorable(s, r, m); err != nil {
				return nil, err
			}
		}
	}
	if slices.Equal(all, now) {
		return nil, nil
	}
	return &cluster.MountSet{All: all}, nil
}

// checkRestorable refuses to attach the volume of an earlier release again if it is gone, or another service uses it.
func checkRestorable(s *cluster.State, r *cluster.Release, m cluster.ServiceMount) error {
	refused := cluster.Conflict("volume_attach", "%s of app %s cannot run again", r.Version, r.App)
	for v := range s.Volumes() {
		if v.ID != m.Volume || v.Destroyed {
			continue
		}
		if !v.Attached() {
			return nil
		}
		return refused.Because("its volume %s is now attached to app %s", v.Name, v.AppOf(v.FirstAttachment())).
			WithHint("apply the earlier Compose file instead: paas apply")
	}
	return refused.Because("its volume at %s has been destroyed", m.Path).
		WithHint(fmt.Sprintf("attach a volume at %s first, or apply the earlier Compose file: paas apply", m.Path))
}

// revertMounts gives an app the mounts of the release that serves, after a later one has failed. If that is refused,
// it stops the release's processes, which must not start without their data.
func (b By) revertMounts(d *cluster.Draft, name cluster.AppName) {
	if err := b.restoreCurrentMounts(d, name); err != nil {
		_ = applyNested(d, Stop{By: b, App: name}) // the app is live and has a release
		b.event(d, cluster.Event{Action: "volume.detached", App: name,
			Text: clip("the app is stopped, because its volumes cannot be attached again: "+err.Error(), maxFailure)})
	}
}

// restoreCurrentMounts attaches the volumes of an app's current release, if a later release has changed them. A type
// with a volume is scaled down to one replica.
func (b By) restoreCurrentMounts(d *cluster.Draft, name cluster.AppName) error {
	app, err := liveApp(d, name)
	if err != nil {
		return nil // nothing will run
	}
	r, err := d.State().Release(name, app.Current)
	if err != nil || r.Mounts == nil || d.State().ActiveDeployment(name) != nil {
		return nil
	}
	single := ArrangeService{By: b, App: name, Quantities: map[cluster.ProcessType]int{}}
	for _, m := range r.Mounts.All {
		if app.Scaled(m.Process) > 1 {
			single.Quantities[m.Process] = 1
		}
	}
	if err := single.scale(d); err != nil {
		return err
	}
	return b.switchMounts(d, name, r.Version, r.Mounts.All)
}
