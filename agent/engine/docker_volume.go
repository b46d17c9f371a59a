package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/volume"

	"paas/agent/offers"
	"paas/agent/volumemark"
	"paas/api/mesh"
	"paas/cluster"
)

// volumeMounts returns the Docker mounts of s. They are named volumes, or the pins of offered ones. As usual in
// Docker, an empty volume is initialized with the image's files at its path, including their owners, unless it is seeded.
func volumeMounts(s Spec) []mount.Mount {
	var out []mount.Mount
	for _, m := range s.Assignment.Mounts {
		o := s.Assignment.Process.Container
		var options *mount.VolumeOptions
		if o.Seeds(m.Path) {
			options = &mount.VolumeOptions{NoCopy: true}
		}
		one := s.dockerMount(m, m.Path, options)
		one.ReadOnly = o.MountsReadOnly(m.Path)
		out = append(out, one)
	}
	return out
}

// ensureVolume creates a fresh volume, or verifies an existing one: a replica must not start with an empty volume
// because Docker lost it or its disk is not mounted. It returns the Docker name, which stays the same when the app is
// renamed, or the absolute path of a pin.
func (d *Docker) ensureVolume(ctx context.Context, s Spec, m cluster.Mount) (name string, err error) {
	s.Assignment.App = cmp.Or(m.Owner, s.Assignment.App) // a guest may be the first to use it
	if m.Fresh && m.Shared {
		select {
		case d.volume <- struct{}{}:
			defer func() { <-d.volume }()
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
	found, err := d.findVolume(ctx, cluster.VolumeRef{App: s.Assignment.App, Mount: m})
	switch {
	case err != nil:
		return "", err
	case found == nil && m.Location.Path() != "", found != nil && found.offered.Path() != "":
		return d.ensureOffered(ctx, s, m, found)
	case found != nil:
		if content, _ := d.content(ctx, found); content.Lacks(m) { // ListVolumes reports a mark that cannot be saved
			return "", lostVolume(s.Assignment.App, m)
		}
		return found.Name, nil
	case !m.Fresh:
		return "", lostVolume(s.Assignment.App, m)
	}
	name = s.volumeName(m)
	if _, err := d.client().VolumeInspect(ctx, name); err == nil {
		return "", fmt.Errorf("docker volume %s belongs to another owner", name)
	} else if !cerrdefs.IsNotFound(err) {
		return "", d.engineError(err)
	}
	made, err := d.client().VolumeCreate(ctx, volume.CreateOptions{Name: name, Driver: "local", Labels: s.volumeLabels(m)})
	if err != nil {
		return "", d.engineError(err)
	}
	return name, volumemark.Begin(made.Mountpoint)
}

// lostVolume returns an ErrNoVolume with the ways to recover. The text must fit in the reason of an observation.
func lostVolume(app cluster.AppName, m cluster.Mount) error {
	name, restore := string(m.Name), "volumes restore"
	if m.Database {
		name, restore = string(m.Volume), "databases restore" // a failover may have swapped the names
	}
	return fmt.Errorf("volume %s is missing or empty: %w. Remount its disk, restore a backup (paas %s), or start empty: %s",
		name, ErrNoVolume, restore, cluster.AcceptLossAdvice(app, name))
}

// findVolume returns the volume that ref identifies, or nil if Docker does not have it.
func (d *Docker) findVolume(ctx context.Context, ref cluster.VolumeRef) (*storedVolume, error) {
	if err := ref.Volume.Validate(); err != nil {
		return nil, err // an empty ID would match every volume
	}
	all, err := d.ownVolumes(ctx, ref.Volume)
	var held []cluster.HeldVolume
	for _, v := range all {
		held = append(held, heldVolume(v))
	}
	if i := ref.Find(held); i >= 0 {
		return all[i], nil
	}
	return nil, err
}

func heldVolume(v *storedVolume) cluster.HeldVolume {
	born, _ := strconv.ParseInt(v.Labels[labelBorn], 10, 64) // 0 without the label
	return cluster.HeldVolume{ID: cluster.VolumeID(v.Labels[labelVolume]), App: cluster.AppName(v.Labels[labelApp]),
		Name: cluster.VolumeName(v.Labels[labelName]), Born: born, DockerName: v.Name, Location: v.offered.VolumeLocation}
}

// ListVolumes returns the cluster's volumes on this engine, ordered by their Docker names, and then its unrecordedVolumes.
func (d *Docker) ListVolumes(ctx context.Context) ([]cluster.HeldVolume, error) {
	all, err := d.storedVolumes(ctx)
	if err != nil {
		return nil, err
	}
	out, now, clockStep := []cluster.HeldVolume{}, time.Now(), time.Duration(0)
	if last := d.listed.Swap(&now); last != nil {
		clockStep = now.Round(0).Sub(*last) - now.Sub(*last)
	}
	unrecorded := d.unrecordedVolumes(ctx, all) // before hung volumes use up the time
	for _, v := range all {
		if v.cluster() != d.cluster {
			continue
		}
		held := heldVolume(v)
		content, unsaved := d.content(ctx, v)
		held.Content, err = content, errors.Join(err, unsaved)
		if v.offered.Path() == "" { // a snapshot of Docker's disk does not reset another one
			volumemark.Redate(v.Mountpoint, clockStep)
			held.Unseen = volumemark.Touch(v.Mountpoint, now)
		}
		out = append(out, held)
	}
	return append(out, unrecorded...), err
}

func (d *Docker) content(ctx context.Context, v *storedVolume) (cluster.VolumeContent, error) {
	if v.offered.Path() != "" {
		ctx, cancel := context.WithTimeout(ctx, offers.ProbeTime)
		defer cancel()
		return d.offeredContent(ctx, v)
	}
	return volumemark.Inspect(v.Mountpoint, func() time.Time { return d.usedUntil(ctx, heldVolume(v).ID) })
}

// markVolumes updates marks before a container is removed, because only that shows whether it emptied a volume.
func (d *Docker) markVolumes(ctx context.Context, ids []cluster.VolumeID) {
	for _, id := range ids {
		all, _ := d.ownVolumes(ctx, id) // an old mark can only make a start be refused
		for _, v := range all {
			_, _ = d.content(ctx, v)
		}
	}
}

// exitUnseen is the exit code that Docker gives a container that it finds dead, as after a power cut. The time of
// such an exit is that of Docker's start.
const exitUnseen = 255

// usedUntil returns the last moment at which a container is known to have run with a volume; zero if there is none.
func (d *Docker) usedUntil(ctx context.Context, id cluster.VolumeID) (until time.Time) {
	all, _ := d.List(ctx) // without the list nothing is known
	for _, listed := range all {
		if !slices.Contains(listed.Volumes, id) {
			continue
		}
		switch c, err := d.Inspect(ctx, listed.ID); {
		case err != nil:
		case c.Running:
			return time.Now()
		case c.ExitCode != exitUnseen && c.FinishedAt.After(until):
			until = c.FinishedAt
		}
	}
	return until
}

func (d *Docker) VolumeDir(ctx context.Context, app cluster.AppName, m cluster.Mount) (string, error) {
	name, err := d.ensureVolume(ctx, Spec{Cluster: d.cluster, Assignment: mesh.Assignment{App: app}}, m)
	if err != nil || filepath.IsAbs(name) {
		return name, err
	}
	found, err := d.client().VolumeInspect(ctx, name)
	return found.Mountpoint, d.engineError(err)
}

func (d *Docker) Freeze(ctx context.Context, id string) error {
	if _, err := d.inspect(ctx, id); err != nil {
		return err
	}
	return d.engineError(d.client().ContainerPause(ctx, id))
}

func (d *Docker) Thaw(ctx context.Context, id string) error {
	if _, err := d.inspect(ctx, id); err != nil {
		return err
	}
	return d.engineError(d.client().ContainerUnpause(ctx, id))
}

// ownVolumes returns the cluster's volumes with an ID, or all of them if id is "".
func (d *Docker) ownVolumes(ctx context.Context, id cluster.VolumeID) ([]*storedVolume, error) {
	all, err := d.storedVolumes(ctx)
	return slices.DeleteFunc(all, func(v *storedVolume) bool {
		return v.cluster() != d.cluster || id != "" && v.Labels[labelVolume] != string(id)
	}), err
}

// DestroyVolume removes the volume that ref means, and no other one with its ID.
func (d *Docker) DestroyVolume(ctx context.Context, ref cluster.VolumeRef) error {
	if err := d.destroyOffered(ctx, ref); err != nil {
		return err
	}
	return d.withKeeper(ctx, func() error {
		found, err := d.findVolume(ctx, ref)
		if found == nil {
			return err
		}
		if err := d.releaseVolume(ctx, found); err != nil {
			return err
		}
		for _, name := range slices.Backward(found.names) { // the data first, or an interruption would return it to its old cluster
			if err := d.client().VolumeRemove(ctx, name, noForce); err != nil && !cerrdefs.IsNotFound(err) {
				return d.engineError(err)
			}
		}
		return nil
	})
}

// noForce keeps a volume that a container still uses.
const noForce = false
