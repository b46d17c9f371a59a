package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"golang.org/x/sync/singleflight"

	"paas/cluster"
	"paas/internal/docker"
)

// Has bypasses the cache, because anyone may remove an image. It may share a request that is already in flight.
func (d *Docker) Has(ctx context.Context, ref ImageRef) (bool, error) {
	_, err := d.images.load(ctx, ref, d.inspectImage)
	if errors.Is(err, ErrNoImage) {
		return false, nil
	}
	return err == nil, err
}

// Config uses the cache. A reference names a digest, so its configuration cannot change.
func (d *Docker) Config(ctx context.Context, ref ImageRef) (ImageConfig, error) {
	if config, ok := d.images.get(ref); ok {
		return config, nil
	}
	return d.images.load(ctx, ref, d.inspectImage)
}

// maxCachedImages bounds an imageCache.
const maxCachedImages = 256

// imageCache holds image configurations. Inspecting an image is slow with the containerd image store, and would
// otherwise happen twice per container. The zero imageCache is empty, and safe for concurrent use.
type imageCache struct {
	inspections singleflight.Group

	mu      sync.Mutex
	configs map[string]ImageConfig
}

func (c *imageCache) get(ref ImageRef) (ImageConfig, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	config, ok := c.configs[ref.String()]
	return config, ok
}

// maxSharedWait is how long a caller waits for a shared inspection, which may hang, before it starts another.
const maxSharedWait = 5 * time.Second

// load calls inspect and caches the result. Concurrent calls share a successful inspection. They do not share a
// failure, which may be due to the other caller's context, or predate a pull.
func (c *imageCache) load(
	ctx context.Context, ref ImageRef, inspect func(context.Context, ImageRef) (ImageConfig, error),
) (ImageConfig, error) {
	own := false
	read := func() (ImageConfig, error) {
		config, err := inspect(ctx, ref)
		c.record(ref, config, err)
		return config, err
	}
	select {
	case <-ctx.Done():
		return ImageConfig{}, ctx.Err()
	case <-time.After(maxSharedWait):
		c.inspections.Forget(ref.String())
		return read()
	case res := <-c.inspections.DoChan(ref.String(), func() (any, error) { own = true; return read() }):
		if res.Err == nil || own {
			return res.Val.(ImageConfig), res.Err
		}
		return read()
	}
}

// record caches the result of an inspection.
func (c *imageCache) record(ref ImageRef, config ImageConfig, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		delete(c.configs, ref.String())
		return
	}
	if c.configs == nil || len(c.configs) >= maxCachedImages {
		c.configs = map[string]ImageConfig{}
	}
	c.configs[ref.String()] = config
}

// inspectImage reads the configuration of an image from Docker.
func (d *Docker) inspectImage(ctx context.Context, ref ImageRef) (ImageConfig, error) {
	if err := d.negotiate(ctx); err != nil {
		return ImageConfig{}, err
	}
	in, err := d.client().ImageInspect(ctx, ref.String())
	if cerrdefs.IsNotFound(err) {
		return ImageConfig{}, fmt.Errorf("%w: %s", ErrNoImage, ref)
	}
	if err == nil && in.Descriptor != nil && in.Architecture == "" {
		return d.inspectIncomplete(ctx, ref)
	}
	if err != nil || in.Config == nil {
		return ImageConfig{}, d.engineError(err)
	}
	c := in.Config
	return imageConfig(&container.Config{Entrypoint: c.Entrypoint, Cmd: c.Cmd, Env: c.Env, User: c.User, StopSignal: c.StopSignal,
		Labels: c.Labels, Healthcheck: c.Healthcheck, Shell: c.Shell}, c.ExposedPorts), nil
}

// inspectIncomplete reads the configuration of an image whose pull has skipped a layer that was already unpacked. Docker
// reports none for it, but a container inherits everything except SHELL.
func (d *Docker) inspectIncomplete(ctx context.Context, ref ImageRef) (ImageConfig, error) {
	config, cached := d.images.get(ref)
	if cached {
		return config, nil
	}
	read := func(id string) error {
		in, err := d.inspect(ctx, id)
		if err == nil {
			config = imageConfig(in.Config, in.Config.ExposedPorts)
		}
		return err
	}
	err := d.withScratch(ctx, container.Config{Image: ref.String()}, nil, read)
	if cerrdefs.IsInvalidArgument(err) { // the image has no command
		err = d.withScratch(ctx, container.Config{Image: ref.String(), Cmd: []string{placeholderCommand}}, nil, read)
		config.Command = nil
	}
	return config, err
}

func imageConfig[Port ~string](c *container.Config, ports map[Port]struct{}) ImageConfig {
	out := ImageConfig{Entrypoint: c.Entrypoint, Command: c.Cmd, Env: c.Env, User: c.User, StopSignal: c.StopSignal,
		Generated: c.Labels[docker.LabelGenerated] != ""}
	if c.Healthcheck != nil {
		out.Health = imageCheck(c.Healthcheck, c.Shell)
	}
	for exposed := range ports {
		text, protocol, _ := strings.Cut(string(exposed), "/")
		if port, err := strconv.Atoi(text); err == nil && (protocol == "" || protocol == "tcp") {
			out.Ports = append(out.Ports, port)
		}
	}
	slices.Sort(out.Ports)
	return out
}

// imageCheck converts a HEALTHCHECK, with Docker's defaults. shell is the image's SHELL.
func imageCheck(h *container.HealthConfig, shell []string) cluster.Check {
	if len(h.Test) < 2 || h.Test[0] != "CMD" && h.Test[0] != "CMD-SHELL" {
		return cluster.Check{}
	}
	c := cluster.Check{Kind: cluster.CheckCommand, Command: h.Test[1:], Boot: h.StartPeriod, Failures: h.Retries,
		Interval: cmp.Or(h.Interval, 30*time.Second), Timeout: cmp.Or(h.Timeout, 30*time.Second)}
	if h.Test[0] == "CMD-SHELL" {
		if len(shell) == 0 {
			shell = []string{"/bin/sh", "-c"}
		}
		c.Command = slices.Concat(shell, c.Command)
	}
	return c
}
