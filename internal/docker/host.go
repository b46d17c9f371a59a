package docker

import "github.com/docker/docker/api/types/network"

// HostName is the name by which containers and build steps reach their host, as in Docker Desktop.
const HostName = "host.docker.internal"

// hostGateway is the engine's keyword for the host's address on the default bridge, which outlasts other networks. An
// engine without a default bridge rejects it.
const hostGateway = "host-gateway"

// HostGatewaySince is the API version of Docker Engine 20.10, the first that supports hostGateway.
const HostGatewaySince = "1.41"

// HostAddress returns the address for HostName, given the engine's default bridge. It prefers the bridge's gateway,
// which is equivalent to hostGateway. After a live-restore start with running containers, Engine 20.10 no longer
// resolves hostGateway and would reject every build.
func HostAddress(bridge *network.Inspect) string {
	for _, c := range bridge.IPAM.Config {
		if c.Gateway != "" {
			return c.Gateway
		}
	}
	return hostGateway
}

// BuildSlice is the cgroup of all build steps where systemd manages cgroups.
const BuildSlice = "paasbuilds.slice"
