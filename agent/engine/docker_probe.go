package engine

import (
	"context"
	"fmt"
	"strconv"

	dockercontainer "github.com/docker/docker/api/types/container"
)

// Probe is an idle container with the restrictions and the network of a replica. A cluster has at most one on a host.
type Probe struct {
	PID         int
	IP, Network string
	// OpenFiles is its soft limit, or 0 if that is unknown.
	OpenFiles int64
	// BuildMTU is the MTU of Docker's default bridge, or 0 if there is none.
	BuildMTU int
}

// probeName names the container and its image.
func (d *Docker) probeName() string { return "paas-host-check-" + string(d.cluster) }

// StartProbe replaces the cluster's Probe. Call RemoveProbe afterwards, also after an error.
func (d *Docker) StartProbe(ctx context.Context) (Probe, error) {
	for _, prepare := range []func(context.Context) error{d.ensureNetwork, d.RemoveProbe, d.createProbe} {
		if err := prepare(ctx); err != nil {
			return Probe{}, err
		}
	}
	if err := d.client().ContainerStart(ctx, d.probeName(), dockercontainer.StartOptions{}); err != nil {
		return Probe{}, d.engineError(err)
	}
	return d.InspectProbe(ctx)
}

func (d *Docker) createProbe(ctx context.Context) error {
	g, err := d.given(ctx)
	if err != nil {
		return err
	}
	if err := d.ensurePauseImage(ctx, d.probeName()); err != nil {
		return d.engineError(err)
	}
	config := &dockercontainer.Config{Image: d.probeName(), Entrypoint: []string{"/pause"}, StopSignal: "SIGKILL"}
	_, err = d.client().ContainerCreate(ctx, config, hostConfig(Spec{Cluster: d.cluster}, g), nil, nil, d.probeName())
	return d.engineError(err)
}

// InspectProbe returns the Probe, or an error if it is not running.
func (d *Docker) InspectProbe(ctx context.Context) (Probe, error) {
	in, err := d.client().ContainerInspect(ctx, d.probeName())
	if err != nil {
		return Probe{}, d.engineError(err)
	}
	p := Probe{PID: in.State.Pid, Network: networkName(d.cluster)}
	endpoint := in.NetworkSettings.Networks[p.Network]
	if !in.State.Running || endpoint == nil {
		return p, fmt.Errorf("the test container exited with code %d", in.State.ExitCode)
	}
	bridge, err := d.DefaultBridge(ctx)
	p.IP, p.BuildMTU = endpoint.IPAddress, bridge.MTU
	p.OpenFiles, _ = openFilesOf("/proc/" + strconv.Itoa(p.PID))
	return p, err
}

// RemoveProbe removes the Probe and its image, if they exist.
func (d *Docker) RemoveProbe(ctx context.Context) error {
	if err := d.removeContainers(ctx, dockercontainer.Summary{ID: d.probeName()}); err != nil {
		return err
	}
	return d.removePauseImage(ctx, d.probeName())
}
