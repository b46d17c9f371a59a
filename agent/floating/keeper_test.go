package floating

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// hookDelay is how long the cloud takes to route the address.
const hookDelay = 2 * time.Second

// fakeHost is a router with a Keeper, and the link of its host.
type fakeHost struct {
	*Keeper
	cloud *cloud
	id    cluster.NodeID
	stop  func()

	ips         []netip.Addr // guarded by cloud.mu, as are the following
	leasedUntil time.Time
	hookError   error
	down        bool
	handovers   int
}

// cloud routes the address to the host that last announced it.
type cloud struct {
	hosts []*fakeHost

	mu      sync.Mutex
	roster  *cluster.Roster
	routed  *fakeHost
	outages int // times that the routed host has removed the address
}

func (c *cloud) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (h *fakeHost) check() (err error) {
	h.cloud.locked(func() {
		if h.down {
			err = errors.New("network interface eth0 is down")
		}
	})
	return err
}

func (h *fakeHost) assign(d time.Duration) error {
	h.cloud.locked(func() {
		h.leasedUntil = time.Now().Add(d)
		if d == 0 && h.cloud.routed == h {
			h.cloud.outages++
		}
	})
	return nil
}

func (h *fakeHost) remove() error { return h.assign(0) }

func (h *fakeHost) announce(ctx context.Context) (err error) {
	if err := wait.Sleep(ctx, hookDelay); err != nil {
		return err
	}
	h.cloud.locked(func() {
		if err = h.hookError; err == nil {
			h.cloud.routed = h
		}
	})
	return err
}

func (*fakeHost) probe(context.Context) {}

func (*fakeHost) close() {}

func newCloud(t *testing.T, routers int) *cloud {
	c := &cloud{roster: &cluster.Roster{}}
	for i := range routers {
		h := &fakeHost{cloud: c, id: cluster.NodeID(fmt.Sprint("h", i+1))}
		c.hosts, c.roster.Members = append(c.hosts, h), append(c.roster.Members, cluster.Member{ID: h.id, Server: true, Router: true})
		h.Keeper = New(Config{Node: h.id, Hook: "hook", Dial: c.dial(t.Context()), Unready: func() error { return nil }, Logger: slog.New(slog.DiscardHandler),
			Roster:         func() (r *cluster.Roster) { c.locked(func() { r = c.roster }); return r },
			BeforeHandover: func() { c.locked(func() { h.handovers++ }) },
			open: func(ips []netip.Addr, _ func(string)) (link, error) {
				c.locked(func() { h.ips = ips })
				if err := h.check(); err != nil {
					return nil, err
				}
				return h, nil
			}}, "10.0.0.100")
	}
	for _, h := range c.hosts {
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = h.Run(ctx) })
		h.stop = func() { cancel(); running.Wait() }
		t.Cleanup(h.stop)
	}
	return c
}

func (c *cloud) dial(serving context.Context) func(context.Context, cluster.NodeID) (net.Conn, error) {
	return func(_ context.Context, id cluster.NodeID) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			c.hosts[slices.IndexFunc(c.hosts, func(h *fakeHost) bool { return h.id == id })].Serve(serving, far)
		}()
		return near, nil
	}
}

// holder waits, and returns the only host that has the address, or nil if none has it.
func (c *cloud) holder(t *testing.T, after time.Duration) (holder *fakeHost) {
	t.Helper()
	time.Sleep(after)
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, h := range c.hosts {
		if !time.Now().Before(h.leasedUntil) {
			continue
		}
		holder = h
		if h != c.routed {
			t.Fatalf("%s has the address, but gets no traffic", h.id)
		}
	}
	return holder
}

func TestWithdrawReturnsAfterTheHandover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, 3)
		first, began := c.holder(t, 5*time.Second), time.Now()
		first.Withdraw(t.Context())
		if second := c.holder(t, 0); second == nil || second == first || time.Since(began) > hookDelay+advertInterval ||
			first.handovers != 1 || c.outages != 0 {
			t.Errorf("after %s and %d calls of BeforeHandover, the holder is %v", time.Since(began), first.handovers, second)
		}
	})
}

func TestLastRouterKeepsTheAddressThroughARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, 1)
		h := c.holder(t, 5*time.Second)
		h.Withdraw(t.Context())
		h.stop()
		if c.holder(t, longLease-time.Second) != h || c.holder(t, 2*time.Second) != nil {
			t.Errorf("the lease ended at %s", h.leasedUntil)
		}
	})
}

func TestAddressFollowsTheSettingTheRosterAndTheLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, 3)
		first := c.holder(t, 5*time.Second)
		c.locked(func() {
			c.roster = &cluster.Roster{Members: slices.Clone(c.roster.Members)}
			c.roster.Members[slices.Index(c.hosts, first)].Draining = true
		})
		second := c.holder(t, 4*time.Second)
		c.locked(func() { second.down = true })
		third := c.holder(t, 3*time.Second)
		if first == second || third == first || third == second || !strings.Contains(second.Status().Problem, "eth0 is down") {
			t.Fatalf("the holders were %s, %s and %s; status %+v", first.id, second.id, third.id, second.Status())
		}
		c.locked(func() { second.down = false })
		if c.holder(t, 5*time.Second) != third || second.Status() != (cluster.RouterEntry{Eligible: true}) {
			t.Errorf("after the repair: %+v", second.Status())
		}
		for _, list := range []string{"10.0.0.101,fd00::1", ""} {
			for _, h := range c.hosts {
				h.SetAddresses(list)
			}
			if h := c.holder(t, 8*time.Second); (h == nil) != (list == "") || h != nil && len(h.ips) != 2 {
				t.Errorf("with %q, the holder is %v", list, h)
			}
		}
	})
}

func TestRouterWhoseHookFailsPassesTheAddressOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, 3)
		first, failure := c.holder(t, 5*time.Second), errors.New("the API is down")
		others := slices.DeleteFunc(slices.Clone(c.hosts), func(h *fakeHost) bool { return h == first })
		c.locked(func() { others[0].hookError = failure })
		first.Withdraw(t.Context())
		if got := c.holder(t, 2*time.Second); got != others[1] || others[0].Status().Problem != failure.Error() || c.outages != 0 {
			t.Errorf("the holder is %v; status %+v", got, others[0].Status())
		}
	})
}

func TestServerWhoseHookFailsDisplacesNoAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, 2)
		server, agent := c.hosts[0], c.hosts[1]
		c.locked(func() {
			c.roster, server.hookError = &cluster.Roster{Members: slices.Clone(c.roster.Members)}, errors.New("the token has expired")
			c.roster.Members[1].Server = false
		})
		c.holder(t, time.Minute)
		for range 2 * hookPenaltyTime / time.Second {
			if c.holder(t, time.Second) != agent {
				t.Fatal("the agent has lost the address")
			}
		}
	})
}

func TestNoRouterReportsAnAddressThatNoHookHasRouted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, 3)
		c.locked(func() {
			for _, h := range c.hosts {
				h.hookError = errors.New("the API is down")
			}
		})
		time.Sleep(time.Minute)
		for _, h := range c.hosts {
			if got := h.Status(); got != (cluster.RouterEntry{Problem: "the API is down"}) {
				t.Errorf("%s reports %+v", h.id, got)
			}
		}
	})
}

func TestReservedAddresses(t *testing.T) {
	for text, want := range map[string]bool{"10.0.0.1/24 10.0.0.0": true, "10.0.0.1/24 10.0.0.255": true, "10.0.0.1/23 10.0.0.255": false,
		"10.0.0.1/31 10.0.0.0": false, "10.0.1.1/24 10.0.0.255": false, "fd00::1/64 fd00::": true, "fd00::1/120 fd00::ff": false} {
		subnet, ip, _ := strings.Cut(text, " ")
		if isReserved(netip.MustParsePrefix(subnet), netip.MustParseAddr(ip)) != want {
			t.Errorf("%s: want %t", text, want)
		}
	}
}

func TestHookGetsTheAddressAndItsOutputStaysOnTheNode(t *testing.T) {
	hook := filepath.Join(t.TempDir(), "hook")
	if err := os.WriteFile(hook, []byte("#!/bin/sh\necho \"token for $1\"\nexit 3\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	err := runHook(t.Context(), hook, netip.MustParseAddr("203.0.113.5"))
	if err == nil || err.Error() != hook+" 203.0.113.5 failed: exit status 3; the node's log has its output" || outputOf(err) != "token for 203.0.113.5" {
		t.Errorf("got %v with output %q", err, outputOf(err))
	}
}

func TestServersAreTheFirstCandidates(t *testing.T) {
	r := &cluster.Roster{}
	for i := range 20 {
		r.Members = append(r.Members, cluster.Member{ID: cluster.NodeID(fmt.Sprintf("h%02d", i)), Server: i > 16, Router: i > 0})
	}
	others, included := candidates(r, "h18")
	if fmt.Sprint(others) != "[h17 h19 h01 h02 h03 h04 h05 h06]" || !included {
		t.Errorf("got %v, %t", others, included)
	}
	if _, included := candidates(r, "h07"); included {
		t.Error("there are too many candidates")
	}
}
