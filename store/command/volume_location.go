package command

import (
	"cmp"
	"slices"
	"strings"

	"paas/cluster"
)

// SetOffers records the directories that a node has reported to offer. It changes no volume.
type SetOffers struct {
	By
	Node   cluster.NodeID
	Offers []string
}

func (c SetOffers) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Node(c.Node)
	if err != nil {
		return Outcome{}, err
	}
	if len(c.Offers) > cluster.MaxOffers {
		return Outcome{}, cluster.Invalid("volume_location", "a node can offer at most %d directories", cluster.MaxOffers)
	}
	for _, dir := range c.Offers {
		if err := cluster.ValidateHostDirectory(dir); err != nil {
			return Outcome{}, err
		}
	}
	if slices.Equal(found.Offers, c.Offers) {
		return Outcome{}, errUnchanged
	}
	n := *found
	n.Offers = append([]string(nil), c.Offers...)
	d.PutNode(n)
	c.event(d, cluster.Event{Action: "node.updated", Target: string(n.ID),
		Text: clip("node "+n.Name+" offers "+cmp.Or(strings.Join(n.Offers, ", "), "no directory")+" for volumes", maxFailure)})
	return Outcome{}, nil
}

// locate puts a volume without data at l, on the node that offers it. It does nothing for the zero location.
func locate(d *cluster.Draft, name cluster.AppName, volume cluster.VolumeName, l cluster.VolumeLocation) error {
	s := d.State()
	found, err := s.Volume(name, volume)
	if err != nil || l.Path() == "" {
		return err
	}
	v, app := *found, s.LookupApp(name)
	if v.Node, err = s.NodeOffering(l, v.Node); err != nil {
		return err
	}
	v.Location = l
	if err := checkMayMount(s, app, &v); err != nil {
		return err
	}
	if other := s.OverlappingVolume(app, v.Node, l); other != nil { // the caller may have no right to see its app
		return cluster.Conflict("volume_location", "volume %s cannot use %s", volume, l.Describe()).
			Because("that would expose the files of another volume, which uses %s", other.Location.Describe()).
			WithFix("choose another directory, or find that volume", "paas volumes --all")
	}
	d.PutVolume(v)
	return nil
}

// locateCopy puts the target of a copy on the disk that was asked for, or else on that of the original, which may be nil.
func locateCopy(d *cluster.Draft, c BeginCopy, original *cluster.Volume) error {
	return locate(d, c.App, c.Name, cluster.VolumeLocation{Disk: d.State().DiskForCopy(original, c.Node, c.Disk)})
}

// checkMayMount keeps existing directories from temporary apps, and from databases, whose scripts replace their files.
func checkMayMount(s *cluster.State, app *cluster.App, v *cluster.Volume) error {
	if v.Location.Directory == "" || app.Service == nil && !s.Temporary(app) {
		return nil
	}
	return cluster.Conflict("volume_location", "%s cannot mount %s", app.Name, v.Location.Describe()).
		Because("databases, review apps and rehearsals get only volumes that paas manages").
		WithFix("create one", "paas volumes create NAME -a %s", app.Name)
}
