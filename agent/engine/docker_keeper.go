package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/mount"

	"paas/agent/engine/pause"
	"paas/api/mesh"
	"paas/cluster"
)

// "docker system prune --volumes" removes stopped containers, and then the volumes without a container. So one running
// container, the keeper, mounts all volumes of a cluster read-only. Docker restarts it after a reboot, even without paas.

// keeperTime limits the replacement of a keeper. It is not cancelled, or a keeper could appear after a purge.
const keeperTime = 30 * time.Second

func keeperImage(id cluster.ClusterID) string { return "paas-volume-keeper:" + string(id) }

// keeperOf returns the cluster whose keeper c is, or "". The label is not enough, because the image of an app can set it.
func keeperOf(c dockercontainer.Summary) cluster.ClusterID {
	id := cluster.ClusterID(c.Labels[labelKeeper])
	if len(c.Names) == 0 || !strings.HasPrefix(c.Names[0], "/"+keeperPrefix(id)) {
		return ""
	}
	return id
}

func keeperPrefix(id cluster.ClusterID) string { return "paas-volume-keeper-" + short(id) + "-" }

func (d *Docker) keepers(ctx context.Context, id cluster.ClusterID) ([]dockercontainer.Summary, error) {
	all, err := d.containersWith(ctx, "label", labelKeeper+"="+string(id))
	return slices.DeleteFunc(all, func(c dockercontainer.Summary) bool { return keeperOf(c) != id }), err
}

// withKeeper serializes changes of keepers with the removal of volumes, which Docker would create again for a mount.
func (d *Docker) withKeeper(ctx context.Context, work func() error) error {
	select {
	case d.keeper <- struct{}{}:
		defer func() { <-d.keeper }()
		return work()
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (d *Docker) ProtectVolumes(ctx context.Context) error {
	return d.withKeeper(ctx, func() error { return d.protect(ctx, d.cluster, "") })
}

// protect makes a cluster's keeper mount all of its volumes but one. A new keeper starts before the old one ends.
func (d *Docker) protect(ctx context.Context, id cluster.ClusterID, except string) error {
	all, err := d.storedVolumes(ctx)
	if err != nil {
		return err
	}
	var names []string
	for _, v := range all {
		if v.cluster() == id && v.Name != except && !lacksDirectory(v) {
			names = append(names, v.names...)
		}
	}
	old, err := d.keepers(ctx, id)
	if err != nil || len(names)+len(old) == 0 {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), keeperTime)
	defer cancel()
	if len(names) == 0 {
		return d.removeKeeper(ctx, id)
	}
	spec := digest(strings.Join(names, " "))
	current := func(c dockercontainer.Summary) bool {
		return c.State == dockercontainer.StateRunning && c.Labels[labelSpec] == spec
	}
	if i := slices.IndexFunc(old, current); i >= 0 {
		old = slices.Delete(old, i, i+1)
	} else if err := d.startKeeper(ctx, id, spec, names); err != nil {
		return fmt.Errorf("start the keeper of volumes: %w", d.engineError(err))
	}
	return d.removeContainers(ctx, old...)
}

// lacksDirectory reports whether a volume is known to have no directory. A keeper with it could not start.
func lacksDirectory(v *storedVolume) bool {
	_, hidden := os.Stat(filepath.Dir(filepath.Dir(v.Mountpoint)))
	_, err := os.Stat(v.Mountpoint)
	return hidden == nil && errors.Is(err, fs.ErrNotExist)
}

func (d *Docker) startKeeper(ctx context.Context, id cluster.ClusterID, spec string, volumes []string) error {
	if err := d.ensurePauseImage(ctx, keeperImage(id)); err != nil {
		return err
	}
	config := &dockercontainer.Config{Image: keeperImage(id), Entrypoint: []string{"/pause"}, User: "65534:65534",
		StopSignal: "SIGKILL", NetworkDisabled: true, Labels: map[string]string{labelKeeper: string(id), labelSpec: spec}}
	host := &dockercontainer.HostConfig{NetworkMode: "none", ReadonlyRootfs: true, CapDrop: []string{"ALL"}, Init: new(false),
		SecurityOpt: []string{"no-new-privileges"}, LogConfig: dockercontainer.LogConfig{Type: "none"},
		RestartPolicy: dockercontainer.RestartPolicy{Name: dockercontainer.RestartPolicyAlways}}
	for _, name := range volumes {
		host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeVolume, Source: name, Target: "/volumes/" + name,
			ReadOnly: true, VolumeOptions: &mount.VolumeOptions{NoCopy: true}})
	}
	made, err := d.client().ContainerCreate(ctx, config, host, nil, nil, keeperPrefix(id)+RandomName())
	if err != nil {
		return err
	}
	if err := d.client().ContainerStart(ctx, made.ID, dockercontainer.StartOptions{}); err != nil {
		return errors.Join(err, d.removeContainers(ctx, dockercontainer.Summary{ID: made.ID}))
	}
	return nil
}

// ensurePauseImage creates an image with only the program /pause, unless it exists. It needs no registry.
func (d *Docker) ensurePauseImage(ctx context.Context, name string) error {
	if _, err := d.client().ImageInspect(ctx, name); !cerrdefs.IsNotFound(err) {
		return err
	}
	info, err := d.Info(ctx)
	if err != nil {
		return err
	}
	program, err := pause.Program(info.Arch)
	if err != nil {
		return err
	}
	archive, err := archiveFiles("/", []mesh.File{{Path: "/pause", Mode: 0o555, Content: program}})
	if err != nil {
		return err
	}
	progress, err := d.client().ImageImport(ctx, image.ImportSource{Source: archive, SourceName: "-"}, name, image.ImportOptions{})
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, progress) // after a failure in the stream, the image is missing
	return errors.Join(err, progress.Close())
}

// removeKeeper removes a cluster's keeper and its image.
func (d *Docker) removeKeeper(ctx context.Context, id cluster.ClusterID) error {
	all, err := d.keepers(ctx, id)
	if err := errors.Join(err, d.removeContainers(ctx, all...)); err != nil {
		return err
	}
	return d.removePauseImage(ctx, keeperImage(id))
}

func (d *Docker) removePauseImage(ctx context.Context, name string) error {
	if _, err := d.client().ImageRemove(ctx, name, image.RemoveOptions{PruneChildren: true}); !cerrdefs.IsNotFound(err) {
		return d.engineError(err)
	}
	return nil
}

func (d *Docker) removeContainers(ctx context.Context, all ...dockercontainer.Summary) (failed error) {
	for _, c := range all {
		if err := d.client().ContainerRemove(ctx, c.ID, dockercontainer.RemoveOptions{Force: true}); !cerrdefs.IsNotFound(err) {
			failed = errors.Join(failed, d.engineError(err))
		}
	}
	return failed
}
