package tunnel

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

// inspectTimeout is how long a connection waits for Docker before the kernel is asked.
const inspectTimeout = 250 * time.Millisecond

// Verifier knows which replicas of this node are at the address that a route names.
// A route may be older than this process, or than the host's last boot: by then
// its address can be another app's, or lead out of the host, and a request with
// its cookies must not go there. It is safe for concurrent use.
type Verifier struct {
	inspect   func(ctx context.Context, id string) (engine.Container, error)
	addressOf func(container string) (netip.Addr, bool)
	observed  func(cluster.AllocationID) (mesh.Observed, bool)

	mu   sync.Mutex
	seen map[cluster.AllocationID]place // where a replica was found by this process
}

// place is a container at an IP address.
type place struct{ container, ip string }

// hostOf returns the host of an address, or "".
func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // "" on error
	return host
}

// NewVerifier returns a Verifier. observed returns the node's latest observation of an allocation.
func NewVerifier(
	observed func(cluster.AllocationID) (mesh.Observed, bool),
	inspect func(ctx context.Context, id string) (engine.Container, error),
) *Verifier {
	return &Verifier{inspect: inspect, addressOf: engine.AddressOf, observed: observed, seen: map[cluster.AllocationID]place{}}
}

// Confirm returns KindUnavailable unless it finds an upstream at the address in its route. It asks Docker once per
// replica and address, and again if the replica has exited since: Docker reuses the address immediately, and the next
// table may take seconds on a slow disk.
func (o *Verifier) Confirm(ctx context.Context, u cluster.Upstream) error {
	o.mu.Lock()
	known := o.seen[u.Allocation]
	o.mu.Unlock()
	last, ok := o.observed(u.Allocation)
	if !ok || last.Observation.ContainerID == "" {
		return notThere(u)
	}
	now := place{last.Observation.ContainerID, hostOf(u.Address)}
	if known == now && hostOf(last.Observation.Address) == now.ip {
		return nil
	}
	c, err := o.find(ctx, u.Allocation, last.Observation.ContainerID)
	if err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil && !errors.Is(err, engine.ErrNoContainer) {
		return cluster.Errorf(cluster.KindUnavailable, "replica", "cannot confirm that replica %s is at %s", u.Instance, u.Address).
			Because("its address was not found in /proc, and inspecting its container failed: %v", err)
	}
	if err != nil || now.ip == "" || !c.Running || c.Allocation != u.Allocation || c.IP != now.ip {
		return notThere(u)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.seen[u.Allocation] = now
	return nil
}

// find inspects the container of an allocation. Containers can serve without Docker, so the kernel is asked if that is
// down or hangs.
func (o *Verifier) find(ctx context.Context, id cluster.AllocationID, container string) (engine.Container, error) {
	brief, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	c, err := o.inspect(brief, container)
	if err == nil || errors.Is(err, engine.ErrNoContainer) || ctx.Err() != nil {
		return c, err
	}
	timedOut := brief.Err() != nil
	if ip, ok := o.addressOf(container); ok {
		return engine.Container{ID: container, Allocation: id, Running: true, IP: ip.String()}, nil
	}
	if timedOut {
		return o.inspect(ctx, container)
	}
	return c, err
}

// ConfirmRemote is Confirm for a request from another host, whose address is not trusted: it must be the one that this
// node observed, even if Docker is down. The port may differ, because a domain can have its own.
func (o *Verifier) ConfirmRemote(ctx context.Context, u cluster.Upstream) error {
	if last, ok := o.observed(u.Allocation); !ok || hostOf(u.Address) == "" ||
		hostOf(last.Observation.Address) != hostOf(u.Address) {
		return notThere(u)
	}
	return o.Confirm(ctx, u)
}

// Locate returns the IP address of a running replica that reports none, because its process has no port. It asks the
// engine once per container.
func (o *Verifier) Locate(ctx context.Context, id cluster.AllocationID) (netip.Addr, bool) {
	o.mu.Lock()
	known := o.seen[id]
	o.mu.Unlock()
	last, _ := o.observed(id)
	container := last.Observation.ContainerID
	if container == "" {
		return netip.Addr{}, false
	}
	if known.container != container {
		c, err := o.find(ctx, id, container)
		if err != nil || !c.Running || c.Allocation != id || c.IP == "" {
			return netip.Addr{}, false
		}
		known = place{container, c.IP}
		o.mu.Lock()
		o.seen[id] = known
		o.mu.Unlock()
	}
	ip, err := netip.ParseAddr(known.ip)
	return ip, err == nil
}

// Forget removes the cached address of an allocation that is gone.
func (o *Verifier) Forget(id cluster.AllocationID) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.seen, id)
}

func notThere(u cluster.Upstream) error {
	return cluster.Errorf(cluster.KindUnavailable, "replica", "replica %s is not at %s", u.Instance, u.Address).
		Because("its container is no longer running there")
}
