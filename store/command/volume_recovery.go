package command

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
)

// ReattachVolume records that node To has the data of a volume, which the state expects on From. It is refused while a
// replica on another host may use the volume. Written also marks it as written, and is all that changes if To is From.
type ReattachVolume struct {
	By
	App      cluster.AppName
	ID       cluster.VolumeID
	From, To cluster.NodeID
	Written  bool
}

func (c ReattachVolume) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	found := s.VolumeByID(c.App, c.ID)
	if found == nil || found.Destroyed || found.Incomplete || found.Node != c.From {
		return Outcome{}, volumeChanged(c.App, c.ID)
	}
	to, err := s.Node(c.To)
	if err != nil {
		return Outcome{}, err
	}
	v := *found
	if v.Node, v.Written = c.To, v.Written || c.Written; v.Node == found.Node && v.Written == found.Written {
		return Outcome{}, errUnchanged
	}
	if c.From != c.To {
		if err := checkNoOtherWriter(s, found, to); err != nil {
			return Outcome{}, err
		}
		dropHolders(d, found)
	}
	d.PutVolume(v)
	c.event(d, cluster.Event{Action: "volume.reattached", App: v.App, Target: string(v.Name),
		Text: fmt.Sprintf("volume %s was found on node %s", v.Name, to.Name)})
	return Outcome{}, nil
}

func volumeChanged(app cluster.AppName, id cluster.VolumeID) error {
	return cluster.Conflict("volume_used", "volume %s was not changed", id).Because("it was changed concurrently").
		WithDetails("", "paas volumes -a %s", app)
}

// checkNoOtherWriter returns an error while a replica on a host other than to may write to v.
func checkNoOtherWriter(s *cluster.State, v *cluster.Volume, to *cluster.Node) error {
	a := s.HolderOf(v)
	if a == nil {
		return nil
	}
	from, err := s.Node(a.Node)
	if err != nil || to.Succeeds(from) {
		return err
	}
	fix := cluster.NewFix("stop it first", "paas ps stop %s -a %s", a.Type, a.App)
	if from.State == cluster.NodeDown {
		fix = cluster.NewFix("start that node, or remove it", "paas nodes remove %s --force", from.ID)
	}
	return cluster.Conflict("volume_used", "volume %s was not adopted", v.Name).
		Because("%s on node %s may be writing to another copy of it", a.Instance(), from.Name).WithFixes(fix)
}

// dropHolders removes the allocations that have v mounted. An agent stops containers that are not assigned to it.
func dropHolders(d *cluster.Draft, v *cluster.Volume) {
	for _, app := range append([]cluster.AppName{v.App}, v.Guests...) {
		for a := range d.State().AllocationsOf(app) {
			if a.Holds(v.ID) && !a.Finished() {
				d.RemoveAllocation(a)
			}
		}
	}
}

// recordOf returns a record that identifies a node's volume.
func recordOf(b By, s *cluster.State, node cluster.NodeID, h cluster.HeldVolume) (cluster.Volume, *cluster.Node, error) {
	v := cluster.Volume{ID: h.ID, Name: h.Name, Node: node, Location: h.Location, CreatedAt: b.At, CreatedBy: b.Actor, Written: true}
	if h.Born != 0 {
		v.CreatedAt = time.Unix(0, h.Born).UTC()
	}
	if err := h.ID.Validate(); err != nil {
		return v, nil, err
	}
	n, err := s.Node(node)
	return v, n, err
}

// AdoptVolume gives an orphaned volume of a node to App, unattached. The app need not exist, because volumes outlive
// apps. It is refused if the app has a volume of that name, or the state has one with that ID.
type AdoptVolume struct {
	By
	App  cluster.AppName
	Name cluster.VolumeName
	Node cluster.NodeID
	Held cluster.HeldVolume
}

func (c AdoptVolume) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	v, node, err := recordOf(c.By, s, c.Node, c.Held)
	if err == nil {
		err = c.check(s, node)
	}
	if err != nil {
		return Outcome{}, err
	}
	v.App, v.Name = c.App, c.Name
	if app := s.LookupApp(c.App); app != nil && !v.CreatedAt.Before(app.CreatedAt) { // older data is a leftover
		v.Owner = app.ID
	}
	d.PutVolume(v)
	if n, err := strconv.ParseUint(strings.TrimPrefix(string(v.ID), "vol-"), 10, 63); err == nil {
		d.SkipSequence(n)
	}
	c.event(d, cluster.Event{Action: "volume.adopted", App: c.App, Target: string(c.Name),
		Text: fmt.Sprintf("orphaned volume %s on node %s adopted as %s", v.ID, node.Name, c.Name)})
	return Outcome{}, nil
}

func (c AdoptVolume) check(s *cluster.State, node *cluster.Node) error {
	if err := c.App.Validate(); err != nil {
		return err
	}
	if err := checkOlderServers(s, c.App); err != nil {
		return err
	}
	if err := c.Name.Validate(); err != nil {
		return err
	}
	refused := cluster.Conflict("volume_exists", "volume %s was not adopted", c.Held.ID)
	if _, err := s.Volume(c.App, c.Name); err == nil {
		return refused.Because("app %s already has a volume %s", c.App, c.Name).
			WithFix("choose another name", "paas volumes adopt %s NAME -a %s", c.Held.ID, c.App)
	}
	for v := range s.Volumes() {
		if v.ID == c.Held.ID && (v.App == c.App || v.Node == c.Node || !v.Destroyed) {
			return refused.Because("volume %s of app %s has the same ID", v.Name, v.App).
				WithHint(fmt.Sprintf("copy its files into a new volume; on node %s, see: docker volume inspect %s",
					node.Name, c.Held.DockerName))
		}
	}
	return belowVolumeLimit(s, c.App)
}

// DestroyOrphan has a node remove an orphaned volume. Until it has, a destroyed volume without an app stands for it.
type DestroyOrphan struct {
	By
	Node cluster.NodeID
	Held cluster.HeldVolume
}

func (c DestroyOrphan) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	v, node, err := recordOf(c.By, s, c.Node, c.Held)
	if err != nil {
		return Outcome{}, err
	}
	refused := cluster.Conflict("volume_used", "volume %s was not destroyed", v.ID)
	for other := range s.Volumes() {
		switch {
		case other.ID != v.ID:
		case other.App == "":
			return Outcome{}, refused.Because("a node is still removing an orphaned volume with that ID").
				WithDetails("try again when that node is up", "paas nodes")
		case other.Node == c.Node && s.RefOf(other).Find([]cluster.HeldVolume{c.Held}) == 0:
			return Outcome{}, refused.Because("app %s may be using it as volume %s", other.App, other.Name).
				WithDetails("", "paas volumes -a %s", other.App)
		}
	}
	v.Destroyed = true
	d.PutVolume(v)
	c.event(d, cluster.Event{Action: "volume.destroyed", Target: string(v.ID),
		Text: fmt.Sprintf("orphaned volume %s on node %s destroyed", v.ID, node.Name)})
	return Outcome{}, nil
}

// AcceptVolumeLoss replaces a volume whose data is missing with an empty volume of the same name and attachment. It
// removes no data: anything that the node still has, or finds later, is an orphan. It is refused for a primary with a
// standby.
type AcceptVolumeLoss struct {
	By
	App cluster.AppName
	ID  cluster.VolumeID
	// Archive continues the volume's scheduled backups, so that empty backups do not displace backups with data.
	Archive cluster.ArchiveID
	// AnyNode lets the scheduler place the empty volume, which otherwise stays on the node of the lost one.
	AnyNode bool `cbor:",omitempty"`
}

func (c AcceptVolumeLoss) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	lost := s.VolumeByID(c.App, c.ID)
	if lost == nil || lost.Destroyed || lost.Incomplete {
		return Outcome{}, volumeChanged(c.App, c.ID)
	}
	node, gone := s.Node(lost.Node)
	if err := checkReplaceable(&app, lost, node); err != nil {
		return Outcome{}, err
	}
	v := cluster.Volume{ID: nextVolumeID(d), App: c.App, Owner: app.ID, Name: lost.Name, CreatedAt: c.At, CreatedBy: c.Actor}
	v.SetAttachments(lost.Attachments()...)
	if gone == nil && !c.AnyNode {
		v.Node = node.ID
	}
	dropHolders(d, lost)
	d.RemoveVolume(lost)
	d.PutVolume(v)
	succeedVolume(d, lost, v.ID)
	if app.Pair != nil && v.Name == app.Service.Volume() { // the empty primary has to accept its order
		app.Pair = app.Pair.Renewed(c.At)
		app.Pair.Seeded = false
		d.PutApp(app)
	}
	archive := s.ArchiveOf(c.App, v.Name)
	if archive != nil { // a recovery that has not ended gives the volume its next archive itself
		endArchives(c.By, d, c.App, v.Name)
	}
	c.event(d, cluster.Event{Action: "volume.lost", App: c.App, Target: string(v.Name),
		Text: fmt.Sprintf("the loss of volume %s (%s) was accepted; it starts empty", v.Name, lost.ID)})
	if archive != nil && (archive.Scheduled || !archive.Undecided && s.Supports(cluster.LevelBackupDefaults)) {
		return KeepArchive{By: c.By, ID: c.Archive, App: c.App, Volume: v.Name, Scheduled: archive.Scheduled}.apply(d)
	}
	return Outcome{}, nil
}

// checkReplaceable returns an error if emptying a volume of a pair could lose the other copy. node is nil if v's node is
// gone.
func checkReplaceable(app *cluster.App, v *cluster.Volume, node *cluster.Node) error {
	if app.Pair == nil || !v.Attached() {
		return nil
	}
	if err := app.NoStandbyHas(v); err != nil {
		return err
	}
	switch {
	case app.Pair.Phase.ChangesPrimary():
		return pairBusyError(app)
	case node == nil:
		return cluster.Conflict("standby", "volume %s was not replaced", v.Name).Because("its node was removed").
			WithFix("remove the standby, then add one", "paas databases standby %s off", app.Name)
	}
	return nil
}

// belowVolumeLimit returns an error if the app already has cluster.MaxVolumes.
func belowVolumeLimit(s *cluster.State, app cluster.AppName) error {
	if n := len(slices.Collect(s.VolumesOf(app))); n >= cluster.MaxVolumes {
		return cluster.Conflict("volume_limit", "app %s has %d volumes", app, n).Because("the limit is %d", cluster.MaxVolumes).
			WithFix("list them", "paas volumes -a %s", app)
	}
	return nil
}

func nextVolumeID(d *cluster.Draft) cluster.VolumeID {
	return cluster.VolumeID(fmt.Sprintf("vol-%d", d.NextSequence()))
}
