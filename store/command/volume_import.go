package command

import (
	"cmp"

	"paas/cluster"
)

// An import fills an incomplete volume while the app runs. That takes a client, so no other leader can continue it.
// The copy that begins afterwards only stops the replicas, and swaps the volumes like a restore in place.

const imported = "imported"

// beginImport is the part of a BeginCopy that checks the uploaded volume, and stops the users of the one that it replaces.
type beginImport BeginCopy

func (c beginImport) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	old, target := d.State().VolumeByID(c.App, c.Copy.InPlaceOf), d.State().VolumeByID(c.App, c.Uploaded)
	if old == nil || old.Destroyed || old.Incomplete || old.Name != c.Copy.From {
		return Outcome{}, volumeChanged(c.App, c.Copy.InPlaceOf)
	}
	if target == nil || target.Destroyed || !target.Incomplete || target.Copy != nil || target.Attached() || target.Name != c.Name {
		return Outcome{}, volumeChanged(c.App, c.Uploaded)
	}
	const refusal = "nothing was imported"
	err = cmp.Or(app.NoService(refusal), old.NoDirectory(refusal), checkCopySource(d.State(), old), noActiveDeployment(d, c.App))
	if err != nil {
		return Outcome{}, err
	}
	return BeginMove{By: c.By, App: c.App, Name: old.Name, To: c.Name}.begin(d, func(d *cluster.Draft) (Outcome, error) {
		return Outcome{}, pinColocated(d, old, target.Node)
	})
}

// pinColocated assigns node to the volumes that have to be next to v. It fails if one of them is elsewhere, because the
// first replica of v was placed during the upload.
func pinColocated(d *cluster.Draft, v *cluster.Volume, node cluster.NodeID) error {
	for _, other := range d.State().ColocatedWith(v)[1:] {
		if other.Node == "" {
			changeVolume(d, other.App, other.Name, func(v *cluster.Volume) { v.Node = node })
		} else if _, err := d.State().Node(other.Node); err == nil && other.Node != node {
			return cluster.Conflict("volume_node", "nothing was imported").
				Because("volume %s was placed on another node during the upload", other.Name).WithHint("run the command again")
		}
	}
	return nil
}

// swapInPlace gives the name and the attachments of old to the complete target v.
func swapInPlace(b By, d *cluster.Draft, v, old *cluster.Volume) error {
	verb := "restored"
	if v.Copy.Kind == cluster.CopyImport {
		verb = imported
	}
	if _, err := (FinishVolume{By: b, App: v.App, Name: v.Name, Replaces: old.Name}).finish(d, verb); err != nil {
		return err
	}
	if verb == imported && !old.Written {
		// Only the record goes. If a node has data for it after all, that becomes an orphan.
		d.RemoveVolume(d.State().VolumeByID(old.App, old.ID))
	}
	return nil
}
