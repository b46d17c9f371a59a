package engine

import (
	"context"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"paas/cluster"
)

// Shortcut is a DNAT rule that connects a container to a database on the same host, so that no process copies their
// bytes. Where the kernel cannot do that, the gateway handles the connection as usual.
type Shortcut struct {
	From netip.Addr
	Link netip.Addr // the address that From connects to
	To   netip.AddrPort
}

// maxShortcuts limits the size of the table, which every change rewrites.
const maxShortcuts = 40

// SetShortcuts replaces all shortcuts. They apply to new connections when it returns. It is safe for concurrent use.
func (f *Firewall) SetShortcuts(all []Shortcut) error {
	f.shortcuts.Store(&all)
	_, err := f.apply()
	if err != nil {
		f.shortcuts.Store(nil) // the other rules matter more
	}
	return err
}

// usableShortcuts returns the shortcuts, or none unless bridged packets pass netfilter and Docker's rules accept them.
func (f *Firewall) usableShortcuts() []Shortcut {
	all := f.shortcuts.Load()
	if all == nil || len(*all) == 0 {
		return nil
	}
	if on, _ := os.ReadFile("/proc/sys/net/bridge/bridge-nf-call-iptables"); string(on) != "1\n" { // missing means off
		return nil
	}
	if shortcutPass("--check", f.cluster) != nil && shortcutPass("--insert", f.cluster) != nil {
		return nil
	}
	return (*all)[:min(len(*all), maxShortcuts)]
}

// shortcutPass checks, inserts or deletes the rule that exempts shortcuts from Docker's ban on traffic between
// containers. It runs iptables, because only that program knows which of the kernel's two backends Docker uses.
func shortcutPass(action string, id cluster.ClusterID) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	return exec.CommandContext(ctx, "iptables", "--wait", action, "DOCKER-USER", "-i", bridgeName(id), "-o", bridgeName(id),
		"-m", "conntrack", "--ctstate", "DNAT", "--ctorigdst", cluster.LinkNetwork().String(), "-j", "ACCEPT").Run()
}

func (s Shortcut) rule() []expr.Any {
	return slices.Concat(toNet(netip.PrefixFrom(s.Link, 32)), forPort(unix.IPPROTO_TCP, s.To.Port()), []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 12, Len: 4}, // the source
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: s.From.AsSlice()},
		&expr.Immediate{Register: 1, Data: s.To.Addr().AsSlice()},
		&expr.NAT{Type: expr.NATTypeDestNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1},
	})
}
