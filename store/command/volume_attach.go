package command

import (
	"cmp"
	"fmt"
	"slices"

	"paas/cluster"
)

// AttachVolume gives a volume to a process type, whose replica is replaced by one
// that has it. It is refused for a type that is wanted more than once, and, without Share,
// while the volume is attached elsewhere.
type AttachVolume struct {
	By
	App     cluster.AppName
	Name    cluster.VolumeName
	Process cluster.ProcessType
	Path    string
	// Share adds Process to the types that the volume is attached to.
	Share bool `cbor:",omitempty"`
	// Guest is the app of Process, if that is another service of App's project.
	Guest cluster.AppName `cbor:",omitempty"`
}

func (c AttachVolume) apply(d *cluster.Draft) (Outcome, error) {
	out, err := c.attach(d)
	if v, missing := d.State().Volume(c.App, c.Name); err == nil && missing == nil {
		// Earlier releases get this volume for the path too, so that a rollback does not bring back the previous one.
		replaceRecordedMounts(d, cmp.Or(c.Guest, c.App), v.ID, func(m cluster.ServiceMount) bool { return m.Path == c.Path })
	}
	return out, err
}

func (c AttachVolume) attach(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	found, err := d.State().Volume(c.App, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if c.Guest == c.App {
		c.Guest = ""
	}
	if slices.Contains(found.Attachments(), c.attachment()) {
		return Outcome{}, errUnchanged
	}
	if c.Guest != "" {
		if app, err = c.guestOf(d, &app); err != nil {
			return Outcome{}, err
		}
	}
	if err := c.check(d.State(), &app, found); err != nil {
		return Outcome{}, err
	}
	v := *found
	v.SetAttachments(append(v.Attachments(), c.attachment())...)
	d.PutVolume(v)
	if err := c.colocate(d); err != nil {
		return Outcome{}, err
	}
	renew(d, app, c.Process)
	c.event(d, cluster.Event{Action: "volume.attached", App: c.App, Target: string(c.Name),
		Text: fmt.Sprintf("volume %s attached to %s at %s", c.Name, c.attachment(), c.Path)})
	return Outcome{}, nil
}

func (c AttachVolume) attachment() cluster.Attachment {
	return cluster.Attachment{Process: c.Process, Path: c.Path, Guest: c.Guest}
}

// guestOf returns the guest, which has to be in the project of the volume's app.
func (c AttachVolume) guestOf(d *cluster.Draft, owner *cluster.App) (cluster.App, error) {
	guest, err := liveApp(d, c.Guest)
	switch {
	case err != nil:
		return guest, err
	case !owner.SameProject(&guest):
		return guest, c.refusal().Because("apps %s and %s are not services of the same project", c.App, c.Guest)
	case owner.Service != nil || guest.Service != nil:
		return guest, c.refusal().Because("a database cannot share a volume")
	}
	return guest, nil
}

// check refuses what could not run. app is the app of c.Process.
func (c AttachVolume) check(s *cluster.State, app *cluster.App, v *cluster.Volume) error {
	if err := app.NoService("the volume was not attached"); err != nil && v.Name != app.Service.Volume() {
		return err
	}
	refused := c.refusal()
	if err := c.Process.Validate(); err != nil {
		return err
	}
	if c.Process == cluster.ProcessRelease {
		return cluster.Invalid("process_type", "process release cannot have a volume").Because("it runs alongside the current " +
			"release, on any node")
	}
	if err := cluster.ValidateMountPath(c.Path); err != nil {
		return err
	}
	if v.Incomplete {
		return refused.Because("a copy into it is in progress or was interrupted").
			WithFix("wait, or destroy it", "paas volumes destroy %s -a %s", v.Name, c.App)
	}
	if err := cmp.Or(checkMayMount(s, app, v), c.checkSharing(s, app, v)); err != nil {
		return err
	}
	anyType := c.Share && app.Project != nil // the next release of a service may have another type
	if r, err := s.Release(app.Name, app.Current); err == nil && !anyType {
		if err := checkType(app.Name, r, c.Process); err != nil {
			return err
		}
	}
	if policy, ok := app.Autoscale[c.Process]; ok && policy.Max > 1 {
		return refused.Because("autoscaling may give %s up to %d replicas, and a volume limits it to one", c.Process, policy.Max).
			WithFix("turn off autoscaling first", "paas autoscale off %s -a %s", c.Process, app.Name)
	}
	if n := app.Scaled(c.Process); n > 1 {
		return refused.Because("%s has %d replicas, and a volume limits it to one", c.Process, n).
			WithFix("scale it to 1 first", "paas scale %s=1 -a %s", c.Process, app.Name)
	}
	if v.Node != "" {
		if _, err := s.Node(v.Node); err != nil {
			return refused.Because("its data is on node %s, which was removed from the cluster", v.Node).
				WithFix("rejoin that node, or destroy the volume", "paas volumes destroy %s -a %s", v.Name, c.App)
		}
	}
	return c.checkPath(s, app.Name)
}

// checkPath refuses a path that is in use. Older servers also refuse nested volumes and those in system directories.
func (c AttachVolume) checkPath(s *cluster.State, app cluster.AppName) error {
	old := !s.Supports(cluster.LevelProjects)
	if old && cluster.InSystemPath(c.Path) {
		return cluster.Invalid("path", "path %q is not valid", c.Path).
			Because("it is in a system directory, which not all servers support").WithHint("upgrade all servers, then try again")
	}
	for _, m := range s.MountsOf(app, c.Process) {
		if m.Path == c.Path || old && (cluster.WithinPath(m.Path, c.Path) || cluster.WithinPath(c.Path, m.Path)) {
			return c.refusal().Because("volume %s is mounted at %s, and one would hide the other", m.Volume.Name, m.Path).
				WithHint("choose a path that does not overlap it")
		}
	}
	return nil
}

func (c AttachVolume) refusal() *cluster.Error {
	return cluster.Conflict("volume_attach", "volume %s cannot be attached to %s", c.Name, c.attachment())
}

// checkSharing refuses a volume that is attached already, unless a further process type may mount it. A
// service of a project may also mount it at a further path.
func (c AttachVolume) checkSharing(s *cluster.State, app *cluster.App, v *cluster.Volume) error {
	if !v.Attached() && c.Guest == "" {
		return nil
	}
	sharable := app.Service == nil && (app.Project != nil || v.PathFor(c.Process) == "")
	if first := v.FirstAttachment(); v.Attached() && (!c.Share || !sharable) {
		fixes := cluster.Fixes{cluster.NewFix("detach it first", "paas volumes detach %s -a %s", v.Name, c.App)}
		if sharable && v.PathFor(c.Process) == "" && c.Guest == "" {
			fixes = fixes.Or(cluster.NewFix("share it", "paas volumes attach %s %s --process %s -a %s", v.Name, c.Path, c.Process, c.App))
		}
		return c.refusal().Because("it is attached to %s at %s", first, first.Path).WithFixes(fixes...)
	}
	for other := range s.VolumesOf(c.App) {
		if other.Copy.Replaces() == v.ID {
			return c.refusal().Because("it is being moved or restored").WithDetails("wait for that", "paas volumes -a %s", c.App)
		}
	}
	for n := range s.Nodes() {
		if n.Apps && (v.Node == "" || v.Node == n.ID) && !n.Supports(cluster.LevelSharedVolumes) {
			return c.refusal().Because("node %s runs version %s, which cannot share volumes", n.Name, n.Version).
				WithHint("upgrade " + n.Name + ", then try again")
		}
	}
	return nil
}

// colocate refuses volumes that have to be on one node and are not. If some are shared, it assigns the unused ones to
// the node of the others; otherwise the first process type to start could take them elsewhere.
func (c AttachVolume) colocate(d *cluster.Draft) error {
	all := d.State().Colocated(cmp.Or(c.Guest, c.App), c.Process)
	shared := slices.ContainsFunc(all, func(v *cluster.Volume) bool { return len(v.Shared) > 0 })
	i := slices.IndexFunc(all, func(v *cluster.Volume) bool { return v.Node != "" && (shared || v.Name == c.Name) })
	if i < 0 {
		return nil
	}
	for _, v := range all {
		switch {
		case v.Node != "" && v.Node != all[i].Node:
			return c.refusal().Because("volumes %s and %s are on different nodes, and a replica runs on one node", all[i].Name, v.Name).
				WithFix("list their nodes", "paas volumes -a %s", c.App)
		case v.Node == "" && shared:
			changeVolume(d, v.App, v.Name, func(v *cluster.Volume) { v.Node = all[i].Node })
		}
	}
	return nil
}

// renew asks for replacements of a process type's replicas, as a restart does.
func renew(d *cluster.Draft, app cluster.App, t cluster.ProcessType) {
	app.Generation = cluster.CloneConfig(app.Generation)
	app.Generation[t]++
	for found := range d.State().ReplicasOf(app.Name) {
		if a := *found; a.Type == t && a.Finished() && a.Generation+1 == app.Generation[t] {
			a.Generation++ // a finished replica, which may load initial data, must not run again
			d.PutAllocation(a)
		}
	}
	d.PutApp(app)
}

// DetachVolume takes a volume from its process type, whose replica is replaced by
// one without it. The data stays.
type DetachVolume struct {
	By
	App  cluster.AppName
	Name cluster.VolumeName
	// Process selects one of the types that share the volume; "" means all.
	Process cluster.ProcessType `cbor:",omitempty"`
	// Guest is the app of Process, if that is not App. Without Process it selects all types of that app.
	Guest cluster.AppName `cbor:",omitempty"`
}

func (c DetachVolume) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	found, err := d.State().Volume(c.App, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if !found.Attached() {
		return Outcome{}, errUnchanged
	}
	if c.Guest == c.App {
		c.Guest = ""
	}
	if !slices.ContainsFunc(found.Attachments(), c.selects) {
		selected := cluster.Attachment{Process: c.Process, Guest: c.Guest}
		return Outcome{}, cluster.NotFound("process_type", "volume %s is not attached to %.60q", c.Name, selected.String()).
			WithDetails("", "paas volumes info %s -a %s", c.Name, c.App)
	}
	if app.Service != nil {
		return Outcome{}, cluster.Conflict("service", "volume %s was not detached", c.Name).Because("database %s would start empty", c.App).
			WithFix("to replace its data with a backup", "paas databases restore %s --in-place", c.App)
	}
	if d.State().HolderOf(found) != nil { // an older server may have placed that replica, and recorded no handover
		d.HandOver(found)
		found = d.State().VolumeByID(found.App, found.ID)
	}
	var kept []cluster.Attachment
	var detached []cluster.ProcessType
	for _, a := range found.Attachments() {
		if !c.selects(a) {
			kept = append(kept, a)
			continue
		}
		if name := cluster.ProcessType(a.String()); !slices.Contains(detached, name) {
			detached = append(detached, name)
			app, _ = liveApp(d, found.AppOf(a)) // an app that is being destroyed has no attachments
			renew(d, app, a.Process)
		}
	}
	v := *found
	v.SetAttachments(kept...)
	d.PutVolume(v)
	c.record(d, cluster.Event{Action: "volume.detached", App: c.App, Target: string(c.Name)},
		c.Name, joinTypes(detached))
	return Outcome{}, nil
}

// selects reports whether c removes a.
func (c DetachVolume) selects(a cluster.Attachment) bool {
	if c.Process == "" {
		return c.Guest == "" || a.Guest == c.Guest
	}
	return a.Process == c.Process && a.Guest == c.Guest
}
