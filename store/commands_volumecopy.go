package store

import (
	"fmt"

	"paas/cluster"
)

// BeginVolume makes an incomplete volume on a node, for data to be copied into.
type BeginVolume struct {
	By
	App  cluster.AppName
	Name cluster.VolumeName
	Node cluster.NodeID
}

// BeginMove begins to move volume Name: it makes the incomplete volume To on Node, and stops the process type that has
// Name. FinishVolume finishes the move and RollBackCopy undoes it. Both start the process type again.
type BeginMove struct {
	By
	App      cluster.AppName
	Name, To cluster.VolumeName
	Node     cluster.NodeID
}

// FinishVolume records that an incomplete volume has all its data. With Replaces it takes over that
// volume's name and attachment, and leaves its own name to it. That is refused while a replica has that volume.
type FinishVolume struct {
	By
	App      cluster.AppName
	Name     cluster.VolumeName
	Replaces cluster.VolumeName
}

// RollBackCopy destroys a volume if it is still incomplete. It goes by the ID, because a move that was finished
// meanwhile has given the name to the volume with the old data.
type RollBackCopy struct {
	By
	App cluster.AppName
	ID  cluster.VolumeID
}

func (c RollBackCopy) apply(d *cluster.Draft) (Outcome, error) {
	v := d.State().VolumeByID(c.App, c.ID)
	if v == nil || !v.Incomplete || v.Destroyed {
		return Outcome{}, errUnchanged
	}
	return DestroyVolume{By: c.By, App: c.App, Name: v.Name}.apply(d)
}

func (c BeginVolume) apply(d *cluster.Draft) (Outcome, error) {
	if _, err := d.State().Volume(c.App, c.Name); err == nil {
		return Outcome{}, cluster.Conflict("volume_exists", "nothing was copied").Because("app %s has a volume %s already, and a copy overwrites nothing", c.App, c.Name).
			WithHint(fmt.Sprintf("choose another name, or destroy that one: paas volumes destroy %s -a %s", c.Name, c.App))
	}
	if _, err := CreateVolume(c).apply(d); err != nil {
		return Outcome{}, err
	}
	changeVolume(d, c.App, c.Name, func(v *cluster.Volume) { v.Incomplete = true })
	return Outcome{}, nil
}

func (c BeginMove) apply(d *cluster.Draft) (Outcome, error) {
	v, err := d.State().Volume(c.App, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	for other := range d.State().VolumesOf(c.App) {
		if v.Attached() && other.Resumes == v.Process {
			return Outcome{}, cluster.Conflict("volume_used", "volume %s was not moved", c.Name).Because("it is being moved already").
				WithHint("wait for that move; see: paas volumes -a " + string(c.App))
		}
	}
	if _, err := (BeginVolume{By: c.By, App: c.App, Name: c.To, Node: c.Node}).apply(d); err != nil {
		return Outcome{}, err
	}
	app, err := liveApp(d, c.App)
	if err != nil || !v.Attached() || app.Current == 0 || app.Stops(v.Process) {
		return Outcome{}, err
	}
	changeVolume(d, c.App, c.To, func(to *cluster.Volume) { to.Resumes = v.Process })
	return Stop{By: c.By, App: c.App, Types: []cluster.ProcessType{v.Process}}.apply(d)
}

// resume starts the process type that was stopped for a move into v.
func (b By) resume(d *cluster.Draft, v *cluster.Volume) {
	if v.Resumes != "" {
		// Stop changes nothing if it fails: the app is gone, or the process type was started meanwhile.
		_, _ = Stop{By: b, App: v.App, Types: []cluster.ProcessType{v.Resumes}, Start: true}.apply(d)
	}
}

func (c FinishVolume) apply(d *cluster.Draft) (Outcome, error) {
	v, err := d.State().Volume(c.App, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if !v.Incomplete {
		return Outcome{}, cluster.Conflict("volume_exists", "the copy was given up").Because("another volume has taken the name %s", c.Name)
	}
	changeVolume(d, c.App, c.Name, func(v *cluster.Volume) { v.Incomplete, v.Written, v.Resumes = false, true, "" })
	c.resume(d, v)
	if c.Replaces == "" {
		return Outcome{}, nil
	}
	old, err := d.State().Volume(c.App, c.Replaces)
	if err != nil {
		return Outcome{}, err
	}
	if a := d.State().HolderOf(old); a != nil {
		return Outcome{}, cluster.Conflict("volume_used", "volume %s was not moved", old.Name).Because("%s began to use it during the copy", a.Instance()).WithHint("move it again")
	}
	changeVolume(d, c.App, c.Name, func(v *cluster.Volume) { v.Process, v.Path = old.Process, old.Path })
	changeVolume(d, c.App, c.Replaces, func(v *cluster.Volume) { v.Process, v.Path = "", "" })
	c.event(d, cluster.Event{Action: "volume.moved", App: c.App, Target: string(old.Name), Text: fmt.Sprintf("volume %s moved; its old data stays in volume %s", old.Name, c.Name)})
	return Outcome{}, swapNames(d, c.App, c.Name, c.Replaces)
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
