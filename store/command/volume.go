package command

import (
	"fmt"
	"slices"

	"paas/cluster"
)

// CreateVolume makes a volume that is attached to nothing. Node is where its data
// will lie; "" leaves that to the first placement.
type CreateVolume struct {
	By
	App  cluster.AppName
	Name cluster.VolumeName
	Node cluster.NodeID
	// Location must be offered by Node, or by exactly one node if that is "".
	Location cluster.VolumeLocation `cbor:",omitzero"`
}

func (c CreateVolume) apply(d *cluster.Draft) (Outcome, error) {
	if _, err := liveApp(d, c.App); err != nil {
		return Outcome{}, err
	}
	if err := c.Name.Validate(); err != nil {
		return Outcome{}, err
	}
	s := d.State()
	if _, err := s.Volume(c.App, c.Name); err == nil {
		return Outcome{}, cluster.Conflict("volume_exists", "app %s already has a volume %s", c.App, c.Name).
			WithFix("choose another name, or attach it", "paas volumes attach %s /data -a %s", c.Name, c.App)
	}
	if err := belowVolumeLimit(s, c.App); err != nil {
		return Outcome{}, err
	}
	if c.Node != "" {
		n, err := s.Node(c.Node)
		if err != nil {
			return Outcome{}, err
		}
		if !n.Apps {
			return Outcome{}, cluster.Conflict("volume_node", "volume %s cannot be created on node %s", c.Name, n.Name).Because("the node does not run apps").
				WithFix("list the nodes", "paas nodes")
		}
	}
	d.PutVolume(cluster.Volume{ID: nextVolumeID(d), App: c.App, Name: c.Name, Node: c.Node, Owner: s.LookupApp(c.App).ID,
		CreatedAt: c.At, CreatedBy: c.Actor})
	if err := locate(d, c.App, c.Name, c.Location); err != nil {
		return Outcome{}, err
	}
	text := fmt.Sprintf("volume %s created", c.Name)
	if c.Location.Path() != "" {
		text += " with " + c.Location.Describe()
	}
	c.event(d, cluster.Event{Action: "volume.created", App: c.App, Target: string(c.Name), Text: text})
	return Outcome{}, nil
}

// DestroyVolume ends a volume and its data for good. It is refused while the volume
// is attached or a replica may still write to it. The record stays, nameless, until
// the node reports that the data is gone. For the target of a move, this rolls the move back.
type DestroyVolume struct {
	By
	App  cluster.AppName
	Name cluster.VolumeName
}

func (c DestroyVolume) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	found, err := s.Volume(c.App, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if err := destroyable(s, found); err != nil {
		return Outcome{}, err
	}
	endArchives(c.By, d, c.App, c.Name)
	text := fmt.Sprintf("volume %s destroyed", found.Name)
	switch _, err := s.Node(found.Node); {
	case found.Node == "": // it never had data
		d.RemoveVolume(found)
	case err != nil:
		d.RemoveVolume(found)
		text += sentence(d, "volume.destroyed/node-left", found.Node)
	default:
		v := *found
		v.Destroyed, v.Copy = true, nil
		v.ClearResumes()
		d.PutVolume(v)
	}
	if found.Copy != nil {
		recordCopyFailed(c.By, d, found, "the destination volume was destroyed")
	} else if found.Resuming() {
		text = fmt.Sprintf("the move into volume %s was rolled back", found.Name)
	}
	c.event(d, cluster.Event{Action: "volume.destroyed", App: c.App, Target: string(c.Name), Text: text})
	resumeVolume(c.By, d, found)
	return Outcome{}, nil
}

// destroyable refuses while something uses v or may use it again.
func destroyable(s *cluster.State, v *cluster.Volume) error {
	refused := cluster.Conflict("volume_used", "volume %s was not destroyed", v.Name)
	if v.Attached() {
		first := v.FirstAttachment()
		return refused.Because("it is attached to %s at %s", first, first.Path).
			WithFix("detach it first", "paas volumes detach %s -a %s", v.Name, v.App)
	}
	a := s.HolderOf(v)
	if a == nil {
		return nil
	}
	n, err := s.Node(a.Node)
	switch {
	case err != nil:
		return nil
	case n.State != cluster.NodeDown:
		return refused.Because("%s is still using it", a.Instance()).WithDetails("try again when it has stopped", "paas ps -a %s", a.App)
	case a.Desired != cluster.DesiredStop:
		return refused.Because("%s on node %s, which is down, may still be using it", a.Instance(), n.Name).
			WithFix("stop it first", "paas scale %s=0 -a %s", a.Type, a.App)
	}
	return nil // the node stops it before it removes the data
}

// ForgetVolumes records that the data of destroyed volumes is gone from a node.
// Others are skipped.
type ForgetVolumes struct {
	By
	Node    cluster.NodeID
	Volumes []cluster.VolumeID
}

func (c ForgetVolumes) apply(d *cluster.Draft) (Outcome, error) {
	changed := false
	for _, v := range d.State().DestroyedOn(c.Node) {
		if !slices.Contains(c.Volumes, v.ID) {
			continue
		}
		d.RemoveVolume(v)
		c.record(d, cluster.Event{Action: "volume.removed", App: v.App, Target: string(v.Name)}, v.Name)
		changed = true
	}
	if !changed {
		return Outcome{}, errUnchanged
	}
	return Outcome{}, nil
}

// mountable reports whether a replica of p's type may be placed on p's node: the
// data of its volumes is there or nowhere yet, and nobody else may be writing to it.
func mountable(s *cluster.State, p cluster.Placement) bool {
	if r, err := s.Release(p.App, p.Release); err == nil && r.Mounts != nil {
		return false // the app has the mounts of another release
	}
	for _, v := range s.AttachedTo(p.App, p.Type) {
		if v.Node != "" && v.Node != p.Node || s.HeldAgainst(v, p.App, p.Type) {
			return false
		}
	}
	return true
}

// mount pins the volumes of p's type, and those that sharing ties to them, to its node. It returns the
// allocation's mounts.
func mount(d *cluster.Draft, p cluster.Placement) []cluster.Mount {
	var out []cluster.Mount
	for _, m := range d.State().MountsOf(p.App, p.Type) {
		out = append(out, cluster.Mount{Volume: m.Volume.ID, Name: m.Volume.Name, Path: m.Path, Fresh: !m.Volume.Written})
	}
	for _, found := range d.State().Colocated(p.App, p.Type) {
		if found.Node == "" {
			v := *found
			v.Node = p.Node
			d.PutVolume(v)
		}
	}
	return out
}

// written records that the volumes of a, whose container was made, have data.
func written(d *cluster.Draft, a *cluster.Allocation) {
	if len(a.Mounts) == 0 || a.Observed.ContainerID == "" {
		return
	}
	for _, m := range a.Mounts {
		if found := d.State().VolumeMountedBy(a.App, m.Volume); found != nil && !found.Written {
			v := *found
			v.Written = true
			d.PutVolume(v)
		}
	}
}

// detachAll detaches an app's volumes, and detaches the app from those of other apps.
func detachAll(d *cluster.Draft, app cluster.AppName) {
	for found := range d.State().Volumes() {
		all := found.Attachments()
		kept := slices.DeleteFunc(found.Attachments(), func(a cluster.Attachment) bool { return found.App == app || a.Guest == app })
		if len(kept) < len(all) {
			v := *found
			v.SetAttachments(kept...)
			d.PutVolume(v)
		}
	}
}

// checkNoGuests refuses to destroy an app while other apps mount one of its volumes.
func checkNoGuests(s *cluster.State, app cluster.AppName) error {
	for v := range s.VolumesOf(app) {
		if i := slices.IndexFunc(v.Shared, func(a cluster.Attachment) bool { return a.Guest != "" }); i >= 0 {
			return cluster.Conflict("volume_used", "app %s was not destroyed", app).
				Because("app %s mounts its volume %s", v.Shared[i].Guest, v.Name).
				WithFix("destroy that app first, or detach the volume", "%s", cluster.DetachAdvice(app, v.Name))
		}
	}
	return nil
}

// singleUser refuses a quantity that a process type with a volume cannot have.
func singleUser(s *cluster.State, app cluster.AppName, t cluster.ProcessType, n int) error {
	volumes := s.AttachedTo(app, t)
	if a, err := s.App(app); err == nil && a.Service != nil && n > len(volumes) {
		return cluster.Conflict("service", "%s was not scaled", t).Because("a database has one primary and at most one standby").
			WithFix("add a standby", "paas databases standby %s on", app)
	}
	if n <= 1 || len(volumes) == 0 {
		return nil
	}
	v := volumes[0]
	return cluster.Conflict("volume_single", "%s cannot have %d replicas", t, n).
		Because("volume %s is attached to it, which limits it to one replica", v.Name).
		WithFix("to run more than one, detach the volume", "paas volumes detach %s -a %s", v.Name, v.App)
}

// changeVolume stores a changed copy of a volume, if it exists.
func changeVolume(d *cluster.Draft, app cluster.AppName, name cluster.VolumeName, change func(*cluster.Volume)) {
	if found, err := d.State().Volume(app, name); err == nil {
		v := *found
		change(&v)
		d.PutVolume(v)
	}
}

// swapNames gives each of two volumes the other one's name. Hosts find their data by its ID.
func swapNames(d *cluster.Draft, app cluster.AppName, a, b cluster.VolumeName) error {
	found, err := d.State().Volume(app, a)
	if err != nil {
		return err
	}
	changeVolume(d, app, b, func(v *cluster.Volume) { v.Name = a })
	first := *found
	first.Name = b
	d.PutVolume(first)
	return nil
}
