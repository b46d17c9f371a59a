package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/volume"

	"paas/agent/offers"
	"paas/agent/volumemark"
	"paas/api/mesh"
	"paas/cluster"
)

// Docker can neither rename nor relabel a volume. So a cluster adopts one by creating an empty volume with its own
// labels, which names the other in labelAdopts. That is atomic, copies nothing, and is undone by removing the empty
// volume. The old cluster no longer sees an adopted volume, so it can neither write to it nor delete it.

// storedVolume is a volume of any cluster. Name and Mountpoint are those of its data, and Labels those of its owner.
type storedVolume struct {
	volume.Volume
	// names are the Docker volumes that it consists of: one per adoption, the newest first, and then Name.
	names []string
	// offered has a location if the data is not at Mountpoint.
	offered offers.Volume
}

func (v *storedVolume) cluster() cluster.ClusterID { return cluster.ClusterID(v.Labels[labelCluster]) }

// storedVolumes returns the volumes of all clusters, ordered by name.
func (d *Docker) storedVolumes(ctx context.Context) ([]*storedVolume, error) {
	if err := d.negotiate(ctx); err != nil {
		return nil, err
	}
	list, err := d.client().VolumeList(ctx, volume.ListOptions{Filters: filters.NewArgs(filters.Arg("label", labelVolume))})
	if err != nil {
		return nil, d.engineError(err)
	}
	return resolveAdoptions(list.Volumes), nil
}

// resolveAdoptions omits an adoption whose data is gone, which then counts as a missing volume.
func resolveAdoptions(all []*volume.Volume) (out []*storedVolume) {
	byName, adopted := map[string]*volume.Volume{}, map[string]bool{}
	for _, v := range all {
		byName[v.Name], adopted[v.Labels[labelAdopts]] = v, true
	}
	for _, owner := range all {
		var names []string
		for v := owner; v != nil && !adopted[owner.Name] && !slices.Contains(names, v.Name); v = byName[v.Labels[labelAdopts]] {
			names = append(names, v.Name)
			if v.Labels[labelAdopts] == "" {
				out = append(out, &storedVolume{volume.Volume{Name: v.Name, Mountpoint: v.Mountpoint, Labels: owner.Labels}, names,
					offeredData(v.Labels)})
			}
		}
	}
	slices.SortFunc(out, func(a, b *storedVolume) int { return strings.Compare(a.Name, b.Name) })
	return out
}

func (d *Docker) ForeignVolumes(ctx context.Context) (out []mesh.ForeignVolume, err error) {
	all, err := d.storedVolumes(ctx)
	for _, v := range all {
		if held := heldVolume(v); v.cluster() != d.cluster && v.cluster() != "" && held.ID.Validate() == nil {
			if v.offered.Path() == "" {
				held.Content = volumemark.Peek(v.Mountpoint)
			}
			out = append(out, mesh.ForeignVolume{Cluster: v.cluster(), Held: held})
		}
	}
	return out, err
}

func (d *Docker) AdoptVolume(ctx context.Context, in mesh.AdoptRequest) error {
	all, err := d.storedVolumes(ctx)
	if err != nil {
		return err
	}
	refused := cluster.Conflict("volume_used", "volume %s was not adopted", in.Volume.Held.DockerName)
	i := slices.IndexFunc(all, func(v *storedVolume) bool {
		return v.Name == in.Volume.Held.DockerName && v.cluster() == in.Volume.Cluster
	})
	if i < 0 || in.Volume.Cluster == d.cluster {
		return refused.Because("it has been adopted or removed meanwhile").WithDetails("", "paas volumes orphans")
	}
	users, err := d.containersWith(ctx, "volume", all[i].Name)
	if err == nil {
		err = d.checkPinUnused(ctx, all[i])
	}
	if err != nil {
		return err
	}
	for _, c := range users {
		if keeperOf(c) == "" && c.State != dockercontainer.StateExited && c.State != dockercontainer.StateCreated {
			return refused.Because("container %.12s still runs with it", c.ID).
				WithHint(fmt.Sprintf("if its cluster is gone for good, stop it on that node: docker stop %.12s", c.ID))
		}
	}
	s := Spec{Cluster: d.cluster, Assignment: mesh.Assignment{App: in.As.App}}
	labels := s.volumeLabels(cluster.Mount{Volume: in.As.ID, Name: in.As.Name, Born: in.As.Born})
	labels[labelAdopts] = all[i].names[0]
	// All clusters would choose this name, and Docker returns an existing volume, so only one of them succeeds.
	made, err := d.client().VolumeCreate(ctx, volume.CreateOptions{Name: all[i].names[0] + "-adopted", Driver: "local", Labels: labels})
	if err == nil && !maps.Equal(made.Labels, labels) {
		return refused.Because("another cluster has just adopted it")
	}
	if err != nil {
		return d.engineError(err)
	}
	// The old keeper is of no use any more. If this fails, DestroyVolume tries again.
	_ = d.ProtectVolumes(ctx)
	_ = d.withKeeper(ctx, func() error { return d.protect(ctx, in.Volume.Cluster, "") })
	return nil
}

// containersWith returns all containers of the engine that match a filter.
func (d *Docker) containersWith(ctx context.Context, key, value string) ([]dockercontainer.Summary, error) {
	all, err := d.client().ContainerList(ctx, dockercontainer.ListOptions{All: true, Filters: filters.NewArgs(filters.Arg(key, value))})
	return all, d.engineError(err)
}

// releaseVolume removes what only holds on to a volume: keepers, and the stopped replicas of a cluster that it was
// adopted from.
func (d *Docker) releaseVolume(ctx context.Context, v *storedVolume) error {
	users, err := d.containersWith(ctx, "volume", v.Name)
	for _, c := range users {
		switch id := keeperOf(c); {
		case id != "" && d.protect(ctx, id, v.Name) != nil: // a full disk must not keep the user from freeing space
			err = errors.Join(err, d.removeKeeper(ctx, id))
		case len(v.names) > 1 && c.Labels[labelAllocation] != "" && !d.owns(c.Labels):
			err = errors.Join(err, d.engineError(d.client().ContainerRemove(ctx, c.ID, dockercontainer.RemoveOptions{})))
		}
	}
	return err
}
