package volumes

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/store/command"
)

// recordOffers stores the offers that nodes have reported, so that plans and commands can check them.
func (m *Manager) recordOffers(ctx context.Context, st *cluster.State) (failed error) {
	if !st.Supports(cluster.LevelOffers) {
		return nil
	}
	for n := range st.Nodes() {
		all, reported := m.reports.Offers(n.ID)
		var paths []string
		for _, o := range all {
			paths = append(paths, o.Path)
		}
		if reported && !slices.Equal(paths, n.Offers) {
			_, err := m.Store.Propose(ctx, command.SetOffers{By: control.Platform(), Node: n.ID, Offers: paths})
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// offerDelay is the time that a new offer may take to reach the state.
const offerDelay = 4 * time.Second

// AwaitOffer waits briefly until a node offers l, so that a script can use an offer that it has just made.
func AwaitOffer(ctx context.Context, p *control.Plane, l cluster.VolumeLocation) {
	if l.Path() == "" || l.Validate() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, offerDelay)
	defer cancel()
	_ = p.Until(ctx, func(st *cluster.State) (bool, error) { // otherwise the command is refused
		return slices.ContainsFunc(slices.Collect(st.Nodes()), func(n *cluster.Node) bool { return l.OfferedIn(n.Offers) }), nil
	})
}

// checkDirectory asks the node whether it can mount the existing directory of a new volume. Otherwise a mistyped path
// would show only after the app's replica has stopped for it.
func (s *volumeService) checkDirectory(ctx context.Context, c command.CreateVolume) error {
	if c.Location.Directory == "" {
		return nil
	}
	st := s.Store.State()
	if _, err := command.Judge(st, c); err != nil { // only those who may mount a path learn whether it exists
		return err
	}
	node, err := st.NodeOffering(c.Location, c.Node)
	if err != nil {
		return err
	}
	check := mesh.VolumeRequest{App: c.App, Volume: cluster.Mount{Name: c.Name, Location: c.Location}, Check: true}
	err = s.nodes.Sessions.Volume(ctx, node, check, &mesh.Bytes{In: strings.NewReader(""), Out: io.Discard})
	return control.Explain(err, "volume "+string(c.Name)+" was not created", c.App)
}

// notMountedYet returns an error if v is an existing directory that no replica has used. It has files, unlike other new
// volumes, but its node opens it only from then on.
func notMountedYet(v *cluster.Volume, refusal string) error {
	if v.Written || v.Location.Directory == "" {
		return nil
	}
	return cluster.Conflict("volume_location", "%s", refusal).Because("no replica has mounted %s yet", v.Location.Describe()).
		WithFix("attach it first", "paas volumes attach %s /PATH -a %s", v.Name, v.App)
}

// CheckDisk returns an error with the message refusal unless a node's disk is offered, mounted, and has room for the bytes.
func (m *Manager) CheckDisk(node cluster.NodeID, disk string, bytes int64, refusal string) error {
	return m.checkOffers(m.Store.State(), node, map[string]int64{disk: bytes}, refusal)
}

// checkOffers refuses a copy unless a node's disks are offered, mounted, and have room for the given bytes.
func (m *Manager) checkOffers(st *cluster.State, node cluster.NodeID, byDisk map[string]int64, refusal string) error {
	for _, disk := range slices.Sorted(maps.Keys(byDisk)) {
		if _, err := st.NodeOffering(cluster.VolumeLocation{Disk: disk}, node); err != nil {
			return err
		}
	}
	refused := cluster.Conflict("volume_location", "%s", refusal).WithFixes(
		cluster.FlagFix("choose another disk", "disk="+cluster.DefaultDisk), cluster.Details("", "paas nodes info %s", node))
	all, _ := m.reports.Offers(node)
	for _, o := range all {
		switch need, used := byDisk[o.Path]; {
		case used && o.Problem != "":
			return refused.Because("%s", o.Problem)
		case o.TotalBytes > 0 && need > o.FreeBytes:
			return refused.Because("the copy needs %s, and %s has %s free", format.Bytes(need), o.Path, format.Bytes(o.FreeBytes))
		}
	}
	return nil
}

// checkDestination refuses a move that changes nothing, or whose replicas could not start. all[0] is the named volume.
func checkDestination(st *cluster.State, begin *command.BeginCopy, all []*cluster.Volume) error {
	v := all[0]
	if begin.Disk == "" || begin.Node != v.Node {
		return roomForMove(st, begin.Node, all...)
	}
	if v.Location == (cluster.VolumeLocation{Disk: st.DiskForCopy(v, v.Node, begin.Disk)}) {
		return cluster.Conflict("volume_location", "volume %s was not moved", v.Name).
			Because("it is already on %s", v.Location.Describe()).WithDetails("", "paas volumes info %s -a %s", v.Name, v.App)
	}
	return nil
}

// placeOf names the node of v, with its disk unless that is the default one.
func placeOf(st *cluster.State, v *cluster.Volume) string {
	if v.Location.Path() == "" {
		return control.NodeName(st, v.Node)
	}
	return control.NodeName(st, v.Node) + " (" + v.Location.Describe() + ")"
}
