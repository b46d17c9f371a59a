package engine

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strconv"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/network"

	"paas/agent/ipv6"
)

// Options of the bridge driver.
const (
	optionICC  = "com.docker.network.bridge.enable_icc"
	optionName = "com.docker.network.bridge.name"
	optionMTU  = "com.docker.network.driver.mtu"
)

// ensureNetwork creates the cluster's bridge network if it is missing. Its containers can reach the outside and be
// reached by the host, but cannot reach each other. It runs before each container is created, because the network may
// be pruned.
func (d *Docker) ensureNetwork(ctx context.Context) error {
	if err := d.checkNetwork(ctx); !cerrdefs.IsNotFound(err) {
		return err
	}
	select { // concurrent requests could create two networks with the same name
	case d.network <- struct{}{}:
		defer func() { <-d.network }()
	case <-ctx.Done(): // the holder may be blocked on a hung Docker
		return ctx.Err()
	}
	if err := d.checkNetwork(ctx); !cerrdefs.IsNotFound(err) {
		return err
	}
	return d.createNetwork(ctx, networkName(d.cluster))
}

// checkNetwork fails unless the cluster's network exists and isolates its containers.
func (d *Docker) checkNetwork(ctx context.Context) error {
	n, err := d.inspectNetwork(ctx)
	if err == nil && n.Options[optionICC] != "false" {
		return fmt.Errorf("network %s allows traffic between containers; remove it so that paas can recreate it", n.Name)
	}
	return err
}

// inspectNetwork returns the cluster's network. It fails if a foreign network has that name.
func (d *Docker) inspectNetwork(ctx context.Context) (network.Inspect, error) {
	name := networkName(d.cluster)
	if err := d.negotiate(ctx); err != nil {
		return network.Inspect{}, err
	}
	n, err := d.client().NetworkInspect(ctx, name, network.InspectOptions{})
	switch {
	case err != nil:
		return n, d.engineError(err)
	case n.Labels[labelCluster] != string(d.cluster):
		return n, fmt.Errorf("network %s does not belong to this cluster", name)
	}
	return n, nil
}

func (d *Docker) createNetwork(ctx context.Context, name string) error {
	bridge, err := d.DefaultBridge(ctx)
	if err != nil {
		return err
	}
	mtu := strconv.Itoa(networkMTU(bridge.MTU, Uplink().MTU))
	_, err = d.client().NetworkCreate(ctx, name, network.CreateOptions{
		Driver:  "bridge",
		Options: map[string]string{optionICC: "false", optionName: bridgeName(d.cluster), optionMTU: mtu},
		Labels:  map[string]string{labelCluster: string(d.cluster)},
	})
	if err != nil && !cerrdefs.IsConflict(err) {
		return fmt.Errorf("create network %s: %w", name, d.engineError(err))
	}
	return nil
}

// StuckNetworkError reports a network without containers that Docker does not remove, because it has miscounted its
// endpoints (moby/moby#42119). Docker counts them again when it restarts. The network still works.
type StuckNetworkError struct{ Name string }

func (e *StuckNetworkError) Error() string {
	return fmt.Sprintf("Docker refuses to remove the unused network %s; to remove it, restart Docker and run: docker network rm %[1]s", e.Name)
}

// removeNetwork removes the cluster's network, if it exists. It returns a *StuckNetworkError if Docker refuses that without
// a reason.
func (d *Docker) removeNetwork(ctx context.Context) error {
	n, err := d.inspectNetwork(ctx)
	if cerrdefs.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	switch err := d.client().NetworkRemove(ctx, n.ID); {
	case err == nil || cerrdefs.IsNotFound(err):
		return nil
	case cerrdefs.IsPermissionDenied(err) && len(n.Containers) == 0:
		return &StuckNetworkError{n.Name}
	default:
		return fmt.Errorf("remove network %s: %w", n.Name, d.engineError(err))
	}
}

// hostAddress returns the address of docker.HostName in a new container. If Docker has no default bridge, it is the
// host's address on the cluster's network.
func (d *Docker) hostAddress(ctx context.Context, g gifts) (string, error) {
	if g.host != "" {
		return g.host, nil
	}
	host, err := d.HostPrefix(ctx)
	return host.Addr().String(), err
}

// HostPrefix returns the host's address on the cluster's network, with the prefix length. It creates the network if
// necessary.
func (d *Docker) HostPrefix(ctx context.Context) (netip.Prefix, error) {
	if err := d.ensureNetwork(ctx); err != nil {
		return netip.Prefix{}, err
	}
	n, err := d.inspectNetwork(ctx)
	if err != nil {
		return netip.Prefix{}, err
	}
	for _, c := range n.IPAM.Config {
		host, _ := netip.ParseAddr(c.Gateway) // an invalid address fails Is4 below
		if subnet, err := netip.ParsePrefix(c.Subnet); err == nil && host.Is4() {
			return netip.PrefixFrom(host, subnet.Bits()), nil
		}
	}
	return netip.Prefix{}, fmt.Errorf("network %s has no gateway", n.Name)
}

// connectIPv6 gives a running container IPv6, unless it is isolated.
func (d *Docker) connectIPv6(ctx context.Context, n *ipv6.Network, id string) error {
	in, err := d.inspect(ctx, id)
	if err == nil && in.State.Running && !isIsolated(in.HostConfig) {
		err = n.Connect(in.NetworkSettings.SandboxKey)
	}
	if errors.Is(err, ErrNoContainer) {
		return nil
	}
	return err
}

// At returns the container that has an address on the cluster's network, or ErrNoContainer. The
// network knows a container's address before its first process runs.
func (d *Docker) At(ctx context.Context, address netip.Addr) (Container, error) {
	all, err := d.Addresses(ctx)
	if err != nil {
		return Container{}, err
	}
	for id, has := range all {
		if has == address {
			return d.Inspect(ctx, id)
		}
	}
	return Container{}, ErrNoContainer
}

// Addresses returns the addresses of the containers on the cluster's network, by their IDs.
func (d *Docker) Addresses(ctx context.Context) (map[string]netip.Addr, error) {
	n, err := d.inspectNetwork(ctx)
	if err != nil {
		return nil, err
	}
	all := map[string]netip.Addr{}
	for id, endpoint := range n.Containers {
		if p, err := netip.ParsePrefix(endpoint.IPv4Address); err == nil {
			all[id] = p.Addr()
		}
	}
	return all, nil
}
