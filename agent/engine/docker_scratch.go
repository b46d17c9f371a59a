package engine

import (
	"context"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
)

// scratchTime limits the removal of a scratch container.
const scratchTime = 30 * time.Second

// withScratch calls work with a container that never starts. List hides it until work returns. If it is left behind, it
// looks like a one-off container of an earlier agent, and is removed like one.
func (d *Docker) withScratch(ctx context.Context, c dockercontainer.Config, mounts []mount.Mount, work func(id string) error) error {
	name := "paas-scratch-" + RandomName()
	d.scratches.Store(name, nil)
	defer d.scratches.Delete(name)
	c.Labels = map[string]string{labelCluster: string(d.cluster), labelAllocation: "", labelOneOff: name}
	made, err := d.client().ContainerCreate(ctx, &c, &dockercontainer.HostConfig{NetworkMode: "none", Mounts: mounts}, nil, nil, name)
	if err != nil {
		return d.engineError(err)
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), scratchTime)
		defer cancel()
		_ = d.Remove(ctx, made.ID) // the agent tries again
	}()
	return work(made.ID)
}

// placeholderCommand is for a scratch container, because Docker creates none without a command.
const placeholderCommand = "/paas-no-command"
