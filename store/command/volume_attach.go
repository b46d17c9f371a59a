package command

import (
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
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	found, err := d.State().Volume(c.App, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if slices.Contains(found.Attachments(), cluster.Attachment{Process: c.Process, Path: c.Path}) {
		return Outcome{}, errUnchanged
	}
	if err := c.check(d.State(), &app, found); err != nil {
		return Outcome{}, err
	}
	v := *found
	v.SetAttachments(append(v.Attachments(), cluster.Attachment{Process: c.Process, Path: c.Path})...)
	d.PutVolume(v)
	if err := c.colocate(d); err != nil {
		return Outcome{}, err
	}
	renew(d, app, c.Process)
	c.event(d, cluster.Event{Action: "volume.attached", App: c.App, Target: string(c.Name),
		Text: fmt.Sprintf("volume %s attached to %s at %s", c.Name, c.Process, c.Path)})
	return Outcome{}, nil
}

// check refuses what could not run.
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
			WithHint(fmt.Sprintf("wait, or destroy it: paas volumes destroy %s -a %s", v.Name, c.App))
	}
	if err := c.checkSharing(s, app, v); err != nil {
		return err
	}
	if r, err := s.Release(c.App, app.Current); err == nil {
		if err := checkType(c.App, r, c.Process); err != nil {
			return err
		}
	}
	if policy, ok := app.Autoscale[c.Process]; ok && policy.Max > 1 {
		return refused.Because("autoscaling may give %s up to %d replicas, and a volume limits it to one", c.Process, policy.Max).
			WithHint(fmt.Sprintf("turn off autoscaling first: paas autoscale off %s -a %s", c.Process, c.App))
	}
	if n := app.Scaled(c.Process); n > 1 {
		return refused.Because("%s has %d replicas, and a volume limits it to one", c.Process, n).
			WithHint(fmt.Sprintf("scale it to 1 first: paas scale %s=1 -a %s", c.Process, c.App))
	}
	if v.Node != "" {
		if _, err := s.Node(v.Node); err != nil {
			return refused.Because("its data is on node %s, which was removed from the cluster", v.Node).
				WithHint(fmt.Sprintf("rejoin that node, or destroy the volume: paas volumes destroy %s -a %s", v.Name, c.App))
		}
	}
	for _, o := range s.AttachedTo(c.App, c.Process) {
		if at := o.PathFor(c.Process); cluster.WithinPath(at, c.Path) || cluster.WithinPath(c.Path, at) {
			return refused.Because("volume %s is mounted at %s, and one would hide the other", o.Name, at).
				WithHint("choose a path that does not overlap it")
		}
	}
	return nil
}

func (c AttachVolume) refusal() *cluster.Error {
	return cluster.Conflict("volume_attach", "volume %s cannot be attached to %s", c.Name, c.Process)
}

// checkSharing refuses a volume that is attached already, unless a further process type may mount it.
func (c AttachVolume) checkSharing(s *cluster.State, app *cluster.App, v *cluster.Volume) error {
	if !v.Attached() {
		return nil
	}
	if sharable := app.Service == nil && v.PathFor(c.Process) == ""; !c.Share || !sharable {
		hint := fmt.Sprintf("detach it first: paas volumes detach %s -a %s", v.Name, c.App)
		if sharable {
			hint += fmt.Sprintf("\nor share it: paas volumes attach %s %s --process %s -a %s", v.Name, c.Path, c.Process, c.App)
		}
		return c.refusal().Because("it is attached to %s at %s", v.Process, v.Path).WithHint(hint)
	}
	for other := range s.VolumesOf(c.App) {
		if other.Copy != nil && other.Copy.Kind == cluster.CopyMove && other.Copy.Source == v.ID {
			return c.refusal().Because("it is being moved").WithHint("wait for the move; see: paas volumes -a " + string(c.App))
		}
	}
	for n := range s.Nodes() {
		if n.Apps && (v.Node == "" || v.Node == n.ID) && n.FeatureLevel < cluster.LevelSharedVolumes {
			return c.refusal().Because("node %s runs version %s, which cannot share volumes", n.Name, n.Version).
				WithHint("upgrade " + n.Name + ", then try again")
		}
	}
	return nil
}

// colocate refuses volumes that have to be on one node and are not. If some are shared, it assigns the unused ones to
// the node of the others; otherwise the first process type to start could take them elsewhere.
func (c AttachVolume) colocate(d *cluster.Draft) error {
	all := d.State().Colocated(c.App, c.Process)
	shared := slices.ContainsFunc(all, func(v *cluster.Volume) bool { return len(v.Shared) > 0 })
	i := slices.IndexFunc(all, func(v *cluster.Volume) bool { return v.Node != "" && (shared || v.Name == c.Name) })
	if i < 0 {
		return nil
	}
	for _, v := range all {
		switch {
		case v.Node != "" && v.Node != all[i].Node:
			return c.refusal().Because("volumes %s and %s are on different nodes, and a replica runs on one node", all[i].Name, v.Name).
				WithHint(fmt.Sprintf("list their nodes with: paas volumes -a %s", c.App))
		case v.Node == "" && shared:
			changeVolume(d, c.App, v.Name, func(v *cluster.Volume) { v.Node = all[i].Node })
		}
	}
	return nil
}

// renew asks for replacements of a process type's replicas, as a restart does.
func renew(d *cluster.Draft, app cluster.App, t cluster.ProcessType) {
	app.Generation = cluster.CloneConfig(app.Generation)
	app.Generation[t]++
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
	// Guest is the app of Process, if that is not App.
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
	if c.Process != "" && found.PathFor(c.Process) == "" {
		return Outcome{}, cluster.NotFound("process_type", "volume %s is not attached to %.60q", c.Name, c.Process).
			WithHint(fmt.Sprintf("see: paas volumes info %s -a %s", c.Name, c.App))
	}
	if app.Service != nil {
		return Outcome{}, cluster.Conflict("service", "volume %s was not detached", c.Name).Because("database %s would start empty", c.App).
			WithHint(fmt.Sprintf("move its data to a new database: paas databases restore %s NEW, paas link APP NEW "+
				"--replace\n"+
				"then destroy it: paas databases destroy %[1]s", c.App))
	}
	if d.State().HolderOf(found) != nil { // an older server may have placed that replica, and recorded no handover
		d.HandOver(found)
	}
	var kept []cluster.Attachment
	var detached []cluster.ProcessType
	for _, a := range found.Attachments() {
		if c.Process != "" && a.Process != c.Process {
			kept = append(kept, a)
			continue
		}
		detached = append(detached, a.Process)
		app, _ = liveApp(d, c.App)
		renew(d, app, a.Process)
	}
	v := *found
	v.SetAttachments(kept...)
	d.PutVolume(v)
	c.event(d, cluster.Event{Action: "volume.detached", App: c.App, Target: string(c.Name),
		Text: fmt.Sprintf("volume %s detached from %s; its data is kept", c.Name, joinTypes(detached))})
	return Outcome{}, nil
}
