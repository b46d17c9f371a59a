package releaseplan

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"paas/cluster"
	"paas/store/command"
)

// scratchPaths are declared as VOLUME for speed, and hold no data. A volume there would only cost replicas.
const scratchPaths = "/tmp /var/tmp /run /var/run /var/cache /var/log"

// ImageVolume is the volume that a Compose service gets for a VOLUME of its image. It is not owned by the file, so it
// stays when a later image lacks the instruction.
type ImageVolume struct {
	Name cluster.VolumeName
	Path string
}

// Unmounted returns those of an image's VOLUME paths at which a Compose service with o would lose data. A mount of the
// parent directory does not help, because Docker puts an anonymous volume on top of it.
func (o Overrides) Unmounted(st *cluster.State, app cluster.AppName, declared []string) (paths []string) {
	if o.Declaration == nil || len(declared) == 0 {
		return nil
	}
	mounts := o.mountsOf(st, app)
	for _, at := range declared {
		at = path.Join("/", at)
		mounted := slices.ContainsFunc(mounts, func(m cluster.ServiceMount) bool { return m.Path == at && m.Process == o.Declaration.Type() })
		scratch := slices.ContainsFunc(strings.Fields(scratchPaths), func(dir string) bool { return cluster.WithinPath(at, dir) })
		covered := o.Declaration.Container().HasTmpfs(at) || slices.Contains(o.Declaration.CopiedDirs, at)
		if !mounted && !scratch && !covered && cluster.ValidateMountPath(at) == nil && !slices.Contains(paths, at) {
			paths = append(paths, at)
		}
	}
	return paths
}

func (o Overrides) mountsOf(st *cluster.State, app cluster.AppName) []cluster.ServiceMount {
	if o.Mounts != nil {
		return o.Mounts.All
	}
	return st.MountSetOf(app).All
}

// UnsavedPaths returns the VOLUME paths at which a running Compose service has no volume, as in a release of an older
// version. The files there are deleted with its container.
func UnsavedPaths(st *cluster.State, app *cluster.App) []string {
	r, err := st.Release(app.Name, app.Current)
	if err != nil || r.Origin == nil {
		return nil
	}
	for a := range st.AllocationsOf(app.Name) {
		if a.Live() && a.Run == nil {
			return Overrides{Declaration: r.Declaration}.Unmounted(st, app.Name, r.Origin.Volumes)
		}
	}
	return nil
}

// SaveAdvice tells how to keep the files at one of UnsavedPaths.
func SaveAdvice(at string) cluster.Fix {
	return cluster.NewFix("otherwise copy the files out, add the path to its volumes, apply, and copy them back", "paas cp --help").
		After("if it holds no data, add %s to the service's tmpfs", at)
}

// ImageVolumes returns the volumes that a release with o needs for the VOLUME paths of its image. It refuses a release
// that would delete files, has too many replicas for a volume, or needs a volume that o.By may not attach.
func (o Overrides) ImageVolumes(st *cluster.State, app *cluster.App, declared []string) (all []ImageVolume, err error) {
	if lost := o.Unmounted(st, app.Name, UnsavedPaths(st, app)); len(lost) > 0 {
		return nil, cluster.Conflict("project", "a new release of %s would delete its files in %s", app.Name, lost[0]).
			Because("the image declares a VOLUME there, but the running replica has no volume for it").WithFixes(SaveAdvice(lost[0]))
	}
	for _, at := range o.Unmounted(st, app.Name, declared) {
		if t := o.Declaration.Type(); max(o.MaxReplicas, app.Scaled(t), app.Autoscale[t].Max) > 1 {
			return nil, cluster.Conflict("volume_single", "%s cannot have more than 1 replica", app.Name).
				Because("its image declares VOLUME %s, which becomes a volume", at).
				WithHint(fmt.Sprintf("run 1 replica; or if %s holds no data, add it to the service's tmpfs", at))
		}
		attach := command.AttachVolume{By: o.By, App: app.Name, Name: imageVolumeName(at)}
		if denied, ok := errors.AsType[*cluster.Error](command.Authorize(st, attach)); ok {
			return nil, denied.WithHint(fmt.Sprintf("mount a named volume at the image's VOLUME %s, or ask an owner to deploy", at))
		}
		all = append(all, ImageVolume{imageVolumeName(at), at})
	}
	return all, nil
}

// imageVolumeName depends only on the path, so that a failed or repeated release finds its volume again.
func imageVolumeName(at string) cluster.VolumeName {
	words := strings.FieldsFunc(strings.ToLower(path.Base(at)), func(r rune) bool { return r < 'a' || r > 'z' })
	sum := sha256.Sum256([]byte(at))
	return cluster.VolumeName(fmt.Sprintf("%.30s-%x", cmp.Or(cmp.Or(words...), "data"), sum[:3]))
}

// Mount adds v to the mounts of o. If the volume does not exist, it calls create, which returns the resulting state.
func (o *Overrides) Mount(
	st *cluster.State, app cluster.AppName, v ImageVolume, create func(command.CreateVolume) (*cluster.State, error),
) error {
	found, err := st.Volume(app, v.Name)
	if err != nil {
		if st, err = create(command.CreateVolume{By: o.By, App: app, Name: v.Name}); err == nil {
			found, err = st.Volume(app, v.Name)
		}
	}
	if err != nil {
		return err
	}
	m := cluster.ServiceMount{Volume: found.ID, Process: o.Declaration.Type(), Path: v.Path}
	o.Mounts = &cluster.MountSet{All: append(slices.Clone(o.mountsOf(st, app)), m)}
	return nil
}

// mountImageVolumes gives a Compose service the volumes that its image declares. It adds the commands that create them
// to p.
func (p *Plan) mountImageVolumes(st *cluster.State, app *cluster.App, o *Overrides, declared []string) error {
	all, err := o.ImageVolumes(st, app, declared)
	if err != nil || o.Declaration == nil {
		return err
	}
	for _, at := range declared {
		if at = path.Join("/", at); cluster.ValidateTmpfsPath(at) != nil {
			p.warn("the image declares VOLUME %q, where paas cannot mount a volume; its files are lost at each restart", at)
		}
	}
	for _, v := range all {
		p.Steps = append(p.Steps, fmt.Sprintf("Mounting volume %s at %s, which the image declares as a VOLUME", v.Name, v.Path))
		err := o.Mount(st, app.Name, v, func(c command.CreateVolume) (_ *cluster.State, err error) {
			p.Before = append(p.Before, c)
			st, err = Simulate(st, c)
			return st, err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
