package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/volume"

	"paas/agent/offers"
	"paas/agent/volumemark"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
)

// A volume in an offer has an empty Docker volume as its record, with its labels and its mark. So it is listed, protected
// and adopted like any other, but nothing that Docker does to the record reaches the data.

// Labels of such a record.
const (
	labelDisk      = "paas.disk"
	labelDirectory = "paas.directory"
	labelData      = "paas.data" // offers.Volume.Name
)

// UseOffers lets volumes use the offers of the node in dataDir. Call it before any other method.
func (d *Docker) UseOffers(dataDir string) { d.offers.DataDir = dataDir }

// Offers returns the condition of the node's offers.
func (d *Docker) Offers(ctx context.Context) []cluster.OfferStatus { return d.offers.Status(ctx) }

// OfferedSpaces returns the usage that the last call of Offers has measured. It never blocks.
func (d *Docker) OfferedSpaces() []cluster.Space { return d.offers.Spaces() }

// ReservedPaths returns the paths of this host's Docker Engine, which no offer may overlap.
func ReservedPaths(ctx context.Context) ([]string, error) {
	d, err := NewDocker("")
	if err != nil {
		return nil, err
	}
	defer func() { _ = d.Close() }()
	info, err := d.Info(ctx)
	return []string{info.Root, info.ImageDir, d.socket()}, err
}

func (d *Docker) socket() string { return strings.TrimPrefix(d.client().DaemonHost(), "unix://") }

// offeredData reads the labels of a record. The location is zero for an ordinary volume.
func offeredData(labels map[string]string) offers.Volume {
	return offers.Volume{Name: labels[labelData],
		VolumeLocation: cluster.VolumeLocation{Disk: labels[labelDisk], Directory: labels[labelDirectory]}}
}

// ensureOffered is ensureVolume for a volume in an offer, and returns its pin. record is nil if Docker has none.
func (d *Docker) ensureOffered(ctx context.Context, s Spec, m cluster.Mount, record *storedVolume) (pin string, err error) {
	ctx, cancel := context.WithTimeout(ctx, offers.SpinUpTime)
	defer cancel()
	if record == nil {
		if record, err = d.createRecord(ctx, s, m); err != nil {
			return "", err
		}
	}
	data := record.offered
	data.Reserved = []string{d.socket(), filepath.Join(record.Mountpoint, "../../.."), filepath.Join(record.Mountpoint, "../..")}
	if pin, err = d.offers.Pin(ctx, data); err != nil {
		return "", s.unavailable(m, err)
	}
	switch content, _ := d.offeredContent(ctx, record); { // ListVolumes reports a mark that cannot be saved
	case ctx.Err() != nil:
		return "", s.unavailable(m, fmt.Errorf("%s %w", data.Path(), offers.ErrHung))
	case content.Lacks(m) && data.Directory != "":
		return "", s.unavailable(m, fmt.Errorf("%s was replaced by an empty directory (mount its disk, or put a file in it)", data.Directory))
	case content.Lacks(m):
		return "", lostVolume(s.Assignment.App, m)
	}
	return pin, nil
}

func (d *Docker) checkDirectory(ctx context.Context, dir string) error {
	ctx, cancel := context.WithTimeout(ctx, offers.SpinUpTime)
	defer cancel()
	data := offers.Volume{Name: "check", VolumeLocation: cluster.VolumeLocation{Directory: dir}}
	_, err := offers.With(ctx, &d.offers, data, isEmpty)
	return err
}

// offeredSizes measures all volumes at the same time, so that a share that hangs does not use up the time of the others.
func (d *Docker) offeredSizes(ctx context.Context) (map[cluster.VolumeID]mesh.OfferedSize, error) {
	ctx, cancel := context.WithTimeout(ctx, mesh.OfferedSizesTime)
	defer cancel()
	all, err := d.storedVolumes(ctx)
	all = slices.DeleteFunc(all, func(v *storedVolume) bool { return v.cluster() != d.cluster || v.offered.Path() == "" })
	sizes := make([]mesh.OfferedSize, len(all))
	var walks sync.WaitGroup
	for i, v := range all {
		walks.Go(func() {
			var err error
			if sizes[i].Bytes, err = d.offers.Size(ctx, v.offered); err != nil {
				sizes[i].Problem = format.Excerpt(err.Error(), 200)
			}
		})
	}
	walks.Wait()
	byID := map[cluster.VolumeID]mesh.OfferedSize{}
	for i, v := range all {
		byID[heldVolume(v).ID] = sizes[i]
	}
	return byID, err
}

// unavailable returns an ErrNoVolume. An existing directory may be mistyped, and then fails every release until it is detached.
func (s Spec) unavailable(m cluster.Mount, reason error) error {
	if m.Location.Directory == "" {
		return fmt.Errorf("volume %s: %v, so %w", m.Name, reason, ErrNoVolume)
	}
	return fmt.Errorf("volume %s: %v, so %w. To run without it: %s",
		m.Name, reason, ErrNoVolume, cluster.DetachAdvice(s.Assignment.App, m.Name))
}

// dataName returns the offers.Volume.Name of a new record. It has no name of an app or a volume, because those can change.
func (d *Docker) dataName(m cluster.Mount) string {
	return fmt.Sprintf("%s-%s-%x", short(d.cluster), m.Volume, m.Born)
}

// parseDataName reverses dataName.
func (d *Docker) parseDataName(name string) (m cluster.Mount, ok bool) {
	rest := strings.TrimPrefix(name, short(d.cluster)+"-")
	if i := strings.LastIndex(rest, "-"); i >= 0 {
		m.Volume = cluster.VolumeID(rest[:i])
		m.Born, _ = strconv.ParseInt(rest[i+1:], 16, 64) // the comparison below fails
	}
	return m, m.Volume.Validate() == nil && d.dataName(m) == name
}

// hasRecord reports whether data belongs to one of records. Pass those of all clusters, because it may have been adopted.
func hasRecord(records []*storedVolume, dataName string) bool {
	return slices.ContainsFunc(records, func(v *storedVolume) bool { return v.offered.Name == dataName })
}

// unrecordedVolumes returns the cluster's volumes that are on a disk but not in records, as after the disk has moved to a new
// host. They have no DockerName. The first start makes their records.
func (d *Docker) unrecordedVolumes(ctx context.Context, records []*storedVolume) (out []cluster.HeldVolume) {
	wanted := func(name string) bool {
		_, own := d.parseDataName(name)
		return own && !hasRecord(records, name)
	}
	for _, v := range d.offers.Discover(ctx, wanted) {
		m, _ := d.parseDataName(v.Name)
		out = append(out, cluster.HeldVolume{ID: m.Volume, Born: m.Born, Content: cluster.ContentData, Location: v.VolumeLocation})
	}
	return out
}

// createRecord records a fresh volume, or one whose data has outlived Docker's own disk.
func (d *Docker) createRecord(ctx context.Context, s Spec, m cluster.Mount) (*storedVolume, error) {
	labels := s.volumeLabels(m)
	labels[labelDisk], labels[labelDirectory] = m.Location.Disk, m.Location.Directory
	labels[labelData] = d.dataName(m)
	data := offeredData(labels)
	if m.Fresh {
		if err := d.offers.Create(ctx, data); err != nil {
			return nil, s.unavailable(m, err)
		}
	}
	if empty, err := offers.With(ctx, &d.offers, data, isEmpty); err != nil {
		return nil, s.unavailable(m, err)
	} else if empty && !m.Fresh && data.Directory == "" {
		return nil, lostVolume(s.Assignment.App, m)
	}
	made, err := d.client().VolumeCreate(ctx, volume.CreateOptions{Name: s.volumeName(m), Driver: "local", Labels: labels})
	if err != nil {
		return nil, d.engineError(err)
	}
	if made.Labels[labelData] != data.Name {
		return nil, fmt.Errorf("docker volume %s belongs to another owner", made.Name)
	}
	return offers.With(ctx, &d.offers, data, func(dir string) (*storedVolume, error) {
		return &storedVolume{Volume: made, offered: data}, volumemark.BeginElsewhere(made.Mountpoint, dir)
	})
}

func isEmpty(dir string) (bool, error) {
	f, err := os.Open(dir)
	if err != nil {
		return false, err
	}
	defer f.Close()
	if _, err = f.Readdirnames(1); errors.Is(err, io.EOF) {
		return true, nil
	}
	return false, err
}

// offeredContent is content for a volume in an offer. Data that cannot be reached counts as lost, unless its disk hangs.
func (d *Docker) offeredContent(ctx context.Context, v *storedVolume) (cluster.VolumeContent, error) {
	usedUntil := func() time.Time { return d.usedUntil(ctx, heldVolume(v).ID) }
	if v.offered.Directory != "" { // other programs may empty it at any time, by a share's own clock
		usedUntil = func() time.Time { return time.Now().AddDate(1, 0, 0) }
	}
	content, err := offers.With(ctx, &d.offers, v.offered, func(dir string) (cluster.VolumeContent, error) {
		return volumemark.InspectElsewhere(v.Mountpoint, dir, usedUntil)
	})
	switch {
	case errors.Is(err, offers.ErrHung):
		return cluster.ContentUnknown, nil
	case err != nil && content == cluster.ContentUnknown:
		return cluster.ContentLost, nil
	}
	return content, err
}

// fillFromImage gives empty volumes on disks the image's files and owners, as Docker does for its own. Only a volume driver
// does that, so the pin is the anonymous volume of a scratch container for a moment.
func (d *Docker) fillFromImage(ctx context.Context, s Spec) error {
	for _, m := range s.Assignment.Mounts {
		if m.Location.Disk == "" || s.Assignment.Process.Container.Seeds(m.Path) {
			continue
		}
		empty, err := isEmpty(s.volumeName(m))
		if empty {
			driver := &mount.Driver{Name: "local", Options: map[string]string{"type": "none", "o": "bind", "device": s.volumeName(m)}}
			mounts := []mount.Mount{{Type: mount.TypeVolume, Target: m.Path, VolumeOptions: &mount.VolumeOptions{DriverConfig: driver}}}
			config := dockercontainer.Config{Image: s.Image.String(), Cmd: []string{placeholderCommand}}
			err = d.withScratch(ctx, config, mounts, func(string) error { return nil })
		}
		if err != nil {
			return fmt.Errorf("copy the image's files into volume %s: %w", m.Name, err)
		}
	}
	return nil
}

// dockerMount returns the mount of a volume that ensureVolume has found. A pin takes no options.
func (s Spec) dockerMount(m cluster.Mount, target string, options *mount.VolumeOptions) mount.Mount {
	if source := s.volumeName(m); filepath.IsAbs(source) {
		return mount.Mount{Type: mount.TypeBind, Source: source, Target: target}
	}
	return mount.Mount{Type: mount.TypeVolume, Source: s.volumeName(m), Target: target, VolumeOptions: options}
}

// destroyOffered deletes the data of a volume on a disk. That may take long, so it does not hold the keeper's lock.
func (d *Docker) destroyOffered(ctx context.Context, ref cluster.VolumeRef) error {
	found, err := d.findVolume(ctx, ref)
	if found == nil && err == nil && ref.Location.Disk != "" {
		data := offers.Volume{Name: d.dataName(ref.Mount), VolumeLocation: ref.Location}
		if records, err := d.storedVolumes(ctx); err != nil || hasRecord(records, data.Name) {
			return err
		}
		found = &storedVolume{Volume: volume.Volume{Name: data.Name}, offered: data}
	}
	if found == nil || found.offered.Path() == "" {
		return err
	}
	if err := d.checkPinUnused(ctx, found); err != nil {
		return err
	}
	return d.offers.Remove(ctx, found.offered)
}

// checkPinUnused fails while a container of any cluster runs with a volume in an offer, which Docker does not track.
func (d *Docker) checkPinUnused(ctx context.Context, v *storedVolume) error {
	if v.offered.Path() == "" {
		return nil
	}
	all, err := d.containersWith(ctx, "label", labelVolumes)
	for _, c := range all {
		for _, m := range c.Mounts {
			if filepath.Base(m.Source) == v.offered.Name && c.State != dockercontainer.StateExited && c.State != dockercontainer.StateCreated {
				return cluster.Conflict("volume_used", "container %.12s still runs with volume %s", c.ID, v.Name).
					WithHint(fmt.Sprintf("if its cluster is gone for good, stop it on that node: docker stop %.12s", c.ID))
			}
		}
	}
	return err
}
