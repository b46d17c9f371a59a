package floating

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"paas/cluster/format"
	"paas/cluster/hostnet"
)

const (
	// repetitions is how many renewals repeat an announcement. They cover lost packets, and outlast the lease of a
	// previous holder that was killed.
	repetitions = int32((lease + 2*time.Second) / renewInterval)
	// Later, every refresh-th renewal does, in case another host has announced the address unheard.
	refresh = int32(5 * time.Second / renewInterval)
	// hookTime limits one run of the hook.
	hookTime = 30 * time.Second
)

// host is the link of a real host.
type host struct {
	config    Config
	addresses []address
	rival     func(host string)
	// socket is only for reading the flags of interfaces.
	socket int
	// renewals counts those since the last call of announce.
	renewals atomic.Int32
}

// address is a floating address on its interface.
type address struct {
	ip        netip.Addr
	device    *net.Interface
	neighbors neighbors // nil with a hook
}

// neighbors speaks ARP or the Neighbor Discovery Protocol about one address.
type neighbors interface {
	announce() error
	probe() error
	Close() error
}

func openHost(c Config, ips []netip.Addr, rival func(string)) (link, error) {
	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open a socket: %w", err)
	}
	h := &host{config: c, rival: rival, socket: socket}
	for _, ip := range ips {
		if err := h.add(ip); err != nil {
			h.close()
			return nil, err
		}
	}
	return h, nil
}

func (h *host) add(ip netip.Addr) error {
	assigned, err := listAddresses()
	if err != nil {
		return err
	}
	if slices.ContainsFunc(assigned, func(x assignment) bool { return x.prefix.Addr() == ip && !x.leased() }) {
		return fmt.Errorf("%s is already configured on this host; remove it from the network configuration", ip)
	}
	a := address{ip: ip, device: deviceFor(assigned, func(p netip.Prefix) bool { return p.Contains(ip) })}
	switch {
	case h.config.Hook != "":
		a.device = cmp.Or(a.device, deviceFor(assigned, func(p netip.Prefix) bool { return p.Addr().IsGlobalUnicast() }))
		if a.device == nil {
			return errors.New("this host has no network interface with an address")
		}
	case slices.ContainsFunc(assigned, func(x assignment) bool { return isReserved(x.prefix, ip) }):
		return fmt.Errorf("%s is the address of a network or its broadcast, not of a host", ip)
	case a.device == nil || len(a.device.HardwareAddr) != macBytes:
		return fmt.Errorf("%s is not on a local network of this host; for a cloud's floating IP, set --floating-hook", ip)
	case ip.Is4():
		a.neighbors, err = listenARP(a.device, ip, h.rival)
	default:
		a.neighbors, err = listenNDP(a.device, ip, h.rival)
	}
	if err != nil {
		return fmt.Errorf("listen on %s: %w", a.device.Name, err)
	}
	h.addresses = append(h.addresses, a)
	return nil
}

// isReserved reports whether ip is the first address of a subnet, or the last of an IPv4 subnet.
func isReserved(subnet netip.Prefix, ip netip.Addr) bool {
	return subnet.Contains(ip) && subnet.Bits() < ip.BitLen()-1 && (ip == subnet.Masked().Addr() || ip.Is4() && !subnet.Contains(ip.Next()))
}

// deviceFor returns the first interface with a matching address of its own that leads out of the host, or nil.
func deviceFor(assigned []assignment, matches func(netip.Prefix) bool) *net.Interface {
	for _, x := range assigned {
		if x.leased() || !matches(x.prefix) {
			continue
		}
		if d, err := net.InterfaceByIndex(x.device); err == nil && d.Flags&net.FlagLoopback == 0 && !hostnet.IsBridge(d.Name) {
			return d
		}
	}
	return nil
}

func (h *host) check() error {
	for _, a := range h.addresses {
		request, err := unix.NewIfreq(a.device.Name)
		if err == nil {
			err = unix.IoctlIfreq(h.socket, unix.SIOCGIFFLAGS, request)
		}
		if err != nil || request.Uint16()&unix.IFF_RUNNING == 0 {
			return fmt.Errorf("network interface %s is down", a.device.Name)
		}
	}
	return nil
}

func (h *host) assign(lease time.Duration) error {
	for _, a := range h.addresses {
		if err := leaseAddress(a.device.Index, a.ip, lease); err != nil {
			return fmt.Errorf("add %s to %s: %w", a.ip, a.device.Name, err)
		}
	}
	if n := h.renewals.Add(1); h.config.Hook == "" && (n <= repetitions || n%refresh == 0) {
		_ = h.tellNeighbors() // the first announcement has reported its error
	}
	return nil
}

func (h *host) remove() (err error) {
	for _, a := range h.addresses {
		err = errors.Join(err, removeAddress(a.device.Index, a.ip))
	}
	return err
}

func (h *host) announce(ctx context.Context) (err error) {
	if h.config.Hook == "" {
		h.renewals.Store(0)
		return h.tellNeighbors()
	}
	for _, a := range h.addresses {
		err = cmp.Or(runHook(ctx, h.config.Hook, a.ip), err)
	}
	return err
}

func (h *host) tellNeighbors() (failed error) {
	for _, a := range h.addresses {
		if err := a.neighbors.announce(); err != nil {
			failed = fmt.Errorf("announce %s on %s: %w", a.ip, a.device.Name, err)
		}
	}
	return failed
}

// runHook ends the program and its children with ctx, so that they cannot take the address from the next holder.
func runHook(ctx context.Context, program string, ip netip.Addr) error {
	ctx, cancel := context.WithTimeout(ctx, hookTime)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, ip.String())
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, time.Second
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	output, err := cmd.CombinedOutput()
	switch {
	case err == nil || errors.Is(err, exec.ErrWaitDelay):
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		err = fmt.Errorf("it took longer than %s", hookTime)
	}
	// The output may have credentials, so it goes only to this node's log.
	return &hookError{fmt.Errorf("%s %s failed: %w; the node's log has its output", program, ip, err), format.Excerpt(string(output), 500)}
}

// hookError is a failed run of the hook.
type hookError struct {
	error
	output string
}

// outputOf returns what the hook has printed, if err is its failure.
func outputOf(err error) string {
	if failed, ok := errors.AsType[*hookError](err); ok {
		return failed.output
	}
	return ""
}

func (h *host) probe(ctx context.Context) {
	for _, a := range h.addresses {
		if a.neighbors != nil {
			_ = a.neighbors.probe() // a host that cannot send cannot harm the holder either
		} else if h.respondsElsewhere(ctx, a.ip) {
			h.rival(a.ip.String())
		}
	}
}

// respondsElsewhere reports whether another host accepts visitors at ip. A cloud's network responds to ARP for any address.
func (h *host) respondsElsewhere(ctx context.Context, ip netip.Addr) bool {
	d := net.Dialer{Timeout: probeTime}
	conn, err := d.DialContext(ctx, "tcp", netip.AddrPortFrom(ip, h.config.Port).String())
	if err != nil {
		return false
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.TCPAddr).AddrPort().Addr().Unmap() != ip // this host may have it from before a restart
}

func (h *host) close() {
	_ = unix.Close(h.socket) // it has carried nothing
	for _, a := range h.addresses {
		if a.neighbors != nil {
			_ = a.neighbors.Close() // likewise for the result
		}
	}
}
