package command

import (
	"cmp"
	"slices"

	"paas/cluster"
)

// A live move has one target for each volume, and all of them carry the same cluster.CopyID. Every command changes all
// targets, so they are always in the same attempt and phase.

const notMoved = "nothing was moved"

// beginLiveMove creates the targets of a live move. It stops nothing.
func (c BeginCopy) beginLiveMove(d *cluster.Draft) error {
	named, err := d.State().Volume(c.App, c.Copy.From)
	if err != nil {
		return err
	}
	sources := d.State().VolumesToMove(named, c.Node)
	if c.Copy.Kind != cluster.CopyMove || c.Copy.InPlaceOf != "" || !slices.Equal(cluster.VolumeNames(sources), c.Copy.Volumes) {
		return volumeChanged(c.App, named.ID)
	}
	for i, source := range sources {
		app, err := liveApp(d, source.App)
		if err != nil {
			return err
		}
		if err := cmp.Or(checkCopySource(d.State(), source), checkNotMoving(d.State(), source), app.NoUpgrade(notMoved)); err != nil {
			return err
		}
		name, part, disk := c.Name, c.Copy, c.Disk
		if i > 0 {
			name, disk = d.State().KeptName(&app, source.Name), ""
		}
		if err := source.NoDirectory(notMoved); err != nil && disk == "" {
			return err
		}
		at := cluster.VolumeLocation{Disk: d.State().DiskForCopy(source, c.Node, disk)}
		if _, err := (BeginVolume{By: c.By, App: app.Name, Name: name, Node: c.Node, Location: at}).apply(d); err != nil {
			return err
		}
		part.From, part.Source, part.Part = source.Name, source.ID, i
		changeVolume(d, app.Name, name, func(v *cluster.Volume) { v.Copy = &part })
	}
	c.recordStart(d)
	return nil
}

// AdvanceMove takes a live move to its next phase. Volume is the first target of the newest attempt. CopyStopping stops
// the process types that use the volumes, and is refused while one of their apps is being deployed or rolled back.
// CopyWriting is refused while a replica has one of the volumes.
type AdvanceMove struct {
	By
	ID     cluster.CopyID
	Volume cluster.VolumeID
	Phase  cluster.CopyPhase
}

func (c AdvanceMove) apply(d *cluster.Draft) (Outcome, error) {
	first, err := unfinishedTarget(d.State(), c.ID)
	if err != nil {
		return Outcome{}, err
	}
	stops := first.Copy.Phase == cluster.CopyPrecopying && c.Phase == cluster.CopyStopping
	writes := first.Copy.Phase == cluster.CopyStopping && c.Phase == cluster.CopyWriting
	if first.ID != c.Volume || !stops && !writes {
		return Outcome{}, volumeChanged(first.App, c.Volume)
	}
	if err := CheckMoveMayStop(d.State(), c.ID); stops && err != nil {
		return Outcome{}, err
	}
	for _, target := range d.State().CopyTargets(c.ID) {
		next := *target.Copy
		next.Phase = c.Phase
		changeVolume(d, target.App, target.Name, func(v *cluster.Volume) { v.Copy = &next })
		source := *d.State().VolumeByID(target.App, next.Source)
		source.SetAttachments(d.State().ActiveAttachments(&source)...)
		if _, err := (BeginMove{By: c.By, App: target.App, To: target.Name}).stopUsers(d, &source); err != nil {
			return Outcome{}, err
		}
	}
	return Outcome{}, d.State().CopyObstacle(first)
}

// CheckMoveMayStop returns an error while an app that uses a volume of a move is being deployed or rolled back. If the
// move stopped its replica then, the release would go live without a health check.
func CheckMoveMayStop(s *cluster.State, id cluster.CopyID) error {
	for _, target := range s.CopyTargets(id) {
		source := cmp.Or(s.VolumeByID(target.App, target.Copy.Source), &cluster.Volume{})
		for _, a := range source.Attachments() {
			app := source.AppOf(a)
			if s.ActiveDeployment(app) != nil {
				return cluster.Conflict("deploy_active", "app %s is being deployed", app)
			}
			if err := noDataRollback(s, app); err != nil {
				return err
			}
		}
	}
	return nil
}

// finishLiveMove swaps each target with its source, and then starts what was stopped.
func finishLiveMove(b By, d *cluster.Draft, id cluster.CopyID) error {
	targets := d.State().CopyTargets(id)
	for _, v := range targets {
		source := d.State().VolumeByID(v.App, v.Copy.Source)
		if d.State().IsLeftover(source) {
			d.AddLeftoverVolume(v)
		}
		changeVolume(d, v.App, v.Name, func(v *cluster.Volume) {
			v.Copy = nil
			v.ClearResumes()
		})
		if _, err := (FinishVolume{By: b, App: v.App, Name: v.Name, Replaces: source.Name}).apply(d); err != nil {
			return err
		}
		// A volume that was never used still has to get the files of the image.
		changeVolume(d, v.App, source.Name, func(v *cluster.Volume) { v.Written = source.Written })
	}
	for _, v := range targets {
		resumeVolume(b, d, v)
	}
	return nil
}
