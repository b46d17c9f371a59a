package tunnel

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

const (
	// inspectTimeout is how long a connection waits for Docker to confirm an address that an earlier process observed.
	inspectTimeout = 250 * time.Millisecond
	// inspectBackoff is how long Docker is not asked about such addresses after a timeout.
	inspectBackoff = 5 * time.Second
)

// Verifier knows which replicas of this node are at the address that a route names.
// A route may be older than this process, or than the host's last boot: by then
// its address can be another app's, or lead out of the host, and a request with
// its cookies must not go there. It is safe for concurrent use.
type Verifier struct {
	inspect  func(ctx context.Context, id string) (engine.Container, error)
	observed func(cluster.AllocationID) (mesh.Observed, bool)
	started  atomic.Bool // this process has started a container, which may have taken the address of an exited one

	mu       sync.Mutex
	seen     map[cluster.AllocationID]place // where a replica was found by this process
	timedOut time.Time                      // when Docker last exceeded inspectTimeout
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
	return &Verifier{inspect: inspect, observed: observed, seen: map[cluster.AllocationID]place{}}
}

// Confirm returns KindUnavailable for an upstream that is not at the address in its route. It asks Docker once per
// replica and address, and again if the replica has exited since: Docker reuses the address immediately, and the next
// table may take seconds on a slow disk. Containers can serve without Docker, so the upstream is accepted if Docker is
// down. If it hangs, only the last observed address is accepted, and only while no other container can have taken it.
func (o *Verifier) Confirm(ctx context.Context, u cluster.Upstream) error {
	o.mu.Lock()
	known := o.seen[u.Allocation]
	o.mu.Unlock()
	last, ok := o.observed(u.Allocation)
	if !ok || last.Observation.ContainerID == "" {
		return notThere(u)
	}
	now := place{last.Observation.ContainerID, hostOf(u.Address)}
	inspect := o.inspect
	if now.ip != "" && hostOf(last.Observation.Address) == now.ip {
		if known == now {
			return nil
		}
		if !o.started.Load() {
			inspect = o.inspectBriefly
		}
	}
	c, err := inspect(ctx, last.Observation.ContainerID)
	if errors.Is(err, engine.ErrNoContainer) {
		return notThere(u)
	}
	if err != nil {
		return ctx.Err() // nil unless the caller has stopped waiting
	}
	if now.ip == "" || !c.Running || c.Allocation != u.Allocation || c.IP != now.ip {
		return notThere(u)
	}
	o.remember(u.Allocation, now)
	return nil
}

// inspectBriefly inspects a container, unless Docker takes longer than inspectTimeout or has recently done so.
func (o *Verifier) inspectBriefly(ctx context.Context, id string) (engine.Container, error) {
	o.mu.Lock()
	timedOut := o.timedOut
	o.mu.Unlock()
	if time.Since(timedOut) < inspectBackoff {
		return engine.Container{}, context.DeadlineExceeded
	}
	brief, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	c, err := o.inspect(brief, id)
	if brief.Err() != nil && ctx.Err() == nil {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.timedOut = time.Now()
	}
	return c, err
}

// Watch wraps containers so that o learns of their starts and addresses. All replicas must be managed through the result.
func (o *Verifier) Watch(containers engine.Containers) engine.Containers {
	return watchedContainers{containers, o}
}

type watchedContainers struct {
	engine.Containers
	verifier *Verifier
}

func (w watchedContainers) Start(ctx context.Context, id string) error {
	w.verifier.started.Store(true)
	return w.Containers.Start(ctx, id)
}

// Inspect remembers the address of a running replica, so that its first request does not depend on Docker.
func (w watchedContainers) Inspect(ctx context.Context, id string) (engine.Container, error) {
	c, err := w.Containers.Inspect(ctx, id)
	if err == nil && c.Running && c.IP != "" && c.OneOff == "" {
		w.verifier.remember(c.Allocation, place{c.ID, c.IP})
	}
	return c, err
}

func (o *Verifier) remember(id cluster.AllocationID, p place) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.seen[id] = p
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
		c, err := o.inspect(ctx, container)
		if err != nil || !c.Running || c.Allocation != id || c.IP == "" {
			return netip.Addr{}, false
		}
		known = place{container, c.IP}
		o.remember(id, known)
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
