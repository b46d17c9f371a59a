package tunnel

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

func TestOnlyConfirmedReplicasAreDialed(t *testing.T) {
	up := cluster.Upstream{Allocation: "a-1", Instance: "web.1", Address: "172.18.0.2:8080"}
	there := engine.Container{ID: "c1", Allocation: "a-1", Running: true, IP: "172.18.0.2"}
	for name, c := range map[string]struct {
		board   string
		engine  engine.Container
		err     error
		kernel  string // the address of a process of the container, if it has one
		refused bool
	}{
		"there": {board: "c1", engine: there},
		"ended": {board: "c1", engine: engine.Container{ID: "c1", Allocation: "a-1", IP: "172.18.0.2"}, refused: true},
		"elsewhere": {board: "c1",
			engine: engine.Container{ID: "c1", Allocation: "a-1", Running: true, IP: "172.18.0.3"}, refused: true},
		"another's": {board: "c1",
			engine: engine.Container{ID: "c1", Allocation: "a-2", Running: true, IP: "172.18.0.2"}, refused: true},
		"removed":                       {board: "c1", err: engine.ErrNoContainer, refused: true},
		"never had a container":         {refused: true},
		"engine is down":                {board: "c1", err: engine.ErrDown, kernel: "172.18.0.2"},
		"engine is down after a reboot": {board: "c1", err: engine.ErrDown, refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			asked := 0
			b := observations{"a-1": {ID: "a-1", Observation: cluster.Observation{ContainerID: c.board, Address: up.Address}}}
			o := NewVerifier(b.get, func(context.Context, string) (engine.Container, error) { asked++; return c.engine, c.err })
			o.addressOf = func(string) (netip.Addr, bool) {
				ip, err := netip.ParseAddr(c.kernel)
				return ip, err == nil
			}
			if _, found := o.Locate(t.Context(), "a-1"); c.err != nil && found == c.refused {
				t.Errorf("Locate: got %t", found)
			}
			for range 3 {
				if err := o.Confirm(t.Context(), up); (err != nil) != c.refused ||
					err != nil && cluster.KindOf(err) != cluster.KindUnavailable {
					t.Errorf("got %v", err)
				}
			}
			if name == "there" && asked != 1 {
				t.Errorf("the engine was asked %d times about the same place", asked)
			}
			moved := up
			moved.Address = "172.18.0.9:8080"
			if err := o.Confirm(t.Context(), moved); name == "there" && err == nil {
				t.Error("confirmed at an address where it is not")
			}
		})
	}
}

// A container that /proc does not show may still run: the mount option hidepid hides the processes of other users.
func TestARefusalClaimsOnlyWhatWasObserved(t *testing.T) {
	up := cluster.Upstream{Allocation: "a-1", Instance: "web.1", Address: "172.18.0.2:8080"}
	b := observations{"a-1": {Observation: cluster.Observation{ContainerID: "c1", Address: up.Address}}}
	for failure, want := range map[error]string{
		engine.ErrNoContainer: "no longer running",
		engine.ErrDown:        "cannot confirm that replica web.1 is at 172.18.0.2:8080",
	} {
		o := NewVerifier(b.get, func(context.Context, string) (engine.Container, error) { return engine.Container{}, failure })
		o.addressOf = func(string) (netip.Addr, bool) { return netip.Addr{}, false }
		if err := o.Confirm(t.Context(), up); cluster.KindOf(err) != cluster.KindUnavailable || !strings.Contains(err.Error(), want) {
			t.Errorf("after %q: got %v, want %q", failure, err, want)
		}
	}
}

// The engine gives an address away as soon as its container has ended, to another
// app's as well, while the route still names it.
func TestAnEndedReplicasAddressIsNotDialed(t *testing.T) {
	up := cluster.Upstream{Allocation: "a-1", Instance: "web.1", Address: "172.18.0.2:8080"}
	b := observations{}
	see := func(id, address string) {
		b["a-1"] = mesh.Observed{ID: "a-1", Observation: cluster.Observation{ContainerID: id, Address: address}}
	}
	known := map[string]engine.Container{"c1": {ID: "c1", Allocation: "a-1", Running: true, IP: "172.18.0.2"}}
	o := NewVerifier(b.get, func(_ context.Context, id string) (engine.Container, error) { return known[id], nil })
	see("c1", up.Address)
	if err := o.Confirm(t.Context(), up); err != nil {
		t.Fatal(err)
	}
	known["c1"] = engine.Container{ID: "c1", Allocation: "a-1"}
	see("c1", "")
	if o.Confirm(t.Context(), up) == nil {
		t.Error("dialed after its container had ended")
	}
	known["c2"] = engine.Container{ID: "c2", Allocation: "a-1", Running: true, IP: "172.18.0.9"}
	see("c2", "172.18.0.9:8080")
	if o.Confirm(t.Context(), up) == nil {
		t.Error("dialed where its last container was")
	}
	known["c3"] = engine.Container{ID: "c3", Allocation: "a-1", Running: true, IP: "172.18.0.2"}
	see("c3", up.Address)
	if err := o.Confirm(t.Context(), up); err != nil {
		t.Errorf("back at its old address: %v", err)
	}
}

func TestTheKernelConfirmsReplicasWhileDockerHangs(t *testing.T) {
	const dialTimeout = time.Minute
	up := cluster.Upstream{Allocation: "a-1", Address: "172.18.0.2:8080"}
	for name, c := range map[string]struct {
		kernel   string // the container's address; "" if it has exited
		accepted bool
		waits    time.Duration // for two connections
	}{
		"there":     {"172.18.0.2", true, inspectTimeout},
		"elsewhere": {"172.18.0.3", false, 2 * inspectTimeout},
		"exited":    {"", false, 2 * dialTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := observations{"a-1": {Observation: cluster.Observation{ContainerID: "c1", Address: up.Address}}}
				o := NewVerifier(b.get, func(ctx context.Context, _ string) (engine.Container, error) {
					<-ctx.Done()
					return engine.Container{}, ctx.Err()
				})
				o.addressOf = func(container string) (netip.Addr, bool) {
					ip, err := netip.ParseAddr(c.kernel)
					return ip, err == nil && container == "c1"
				}
				dial := func() context.Context {
					ctx, cancel := context.WithTimeout(t.Context(), dialTimeout)
					t.Cleanup(cancel)
					return ctx
				}
				began := time.Now()
				for range 2 {
					if err := o.Confirm(dial(), up); (err == nil) != c.accepted {
						t.Errorf("Confirm: got %v", err)
					}
				}
				if waited := time.Since(began); waited != c.waits {
					t.Errorf("waited %v, want %v", waited, c.waits)
				}
				o.Forget("a-1")
				if ip, ok := o.Locate(dial(), "a-1"); ok != (c.kernel != "") || ok && ip.String() != c.kernel {
					t.Errorf("Locate: got %v, %t", ip, ok)
				}
			})
		})
	}
}

type observations map[cluster.AllocationID]mesh.Observed

func (all observations) get(id cluster.AllocationID) (mesh.Observed, bool) {
	o, ok := all[id]
	return o, ok
}

func TestAReplicaWithoutAPortIsLocatedOncePerContainer(t *testing.T) {
	b, asked := observations{}, 0
	known := map[string]engine.Container{"c1": {Allocation: "a-1", Running: true, IP: "172.18.0.2"},
		"c2": {Allocation: "a-1", Running: true, IP: "172.18.0.3"}, "c3": {Allocation: "a-1", IP: "172.18.0.4"}}
	o := NewVerifier(b.get, func(_ context.Context, id string) (engine.Container, error) { asked++; return known[id], nil })
	for _, container := range []string{"", "c1", "c1", "c2", "c3"} {
		b["a-1"] = mesh.Observed{Observation: cluster.Observation{ContainerID: container}}
		if ip, ok := o.Locate(t.Context(), "a-1"); ok != known[container].Running || ok && ip.String() != known[container].IP {
			t.Errorf("container %q: got %v, %t", container, ip, ok)
		}
	}
	if asked != 3 {
		t.Errorf("the engine was asked %d times about 3 containers", asked)
	}
}

func TestRoutersMayChooseThePortButNotTheAddress(t *testing.T) {
	b := observations{"a-1": {Observation: cluster.Observation{ContainerID: "c1", Address: "172.18.0.2:8080"}}}
	o := NewVerifier(b.get, func(context.Context, string) (engine.Container, error) {
		return engine.Container{}, errors.New("no response")
	})
	o.addressOf = func(string) (netip.Addr, bool) { return netip.MustParseAddr("172.18.0.2"), true }
	for address, want := range map[string]bool{"172.18.0.2:8080": true, "172.18.0.2:9000": true, "172.18.0.3:8080": false, "": false} {
		if err := o.ConfirmRemote(t.Context(), cluster.Upstream{Allocation: "a-1", Address: address}); (err == nil) != want {
			t.Errorf("%q: %v", address, err)
		}
	}
}
