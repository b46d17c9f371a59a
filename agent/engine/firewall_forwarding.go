package engine

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"

	"paas/agent/ipv6"
	"paas/cluster"
)

// IPv6 forwarding applies to all interfaces. While paas has it turned on, a filter limits it to containers. That has its own
// table, because it must outlast any one cluster's table, which a purge deletes and an older version rewrites.

// containerBridges returns how the names of the bridges of paas and Docker begin.
func containerBridges() []string { return []string{bridgeName(""), "docker", "br-"} }

func forwardingTable() *nftables.Table {
	return &nftables.Table{Family: nftables.TableFamilyIPv6, Name: "paas_forwarding"}
}

func forwardingChain() firewallChain {
	rules := [][]expr.Any{answers(), append(wasRedirected(), accept()), {isBridged(), accept()}}
	for _, prefix := range containerBridges() {
		rules = append(rules, append(meta(expr.MetaKeyIIFNAME, expr.CmpOpEq, []byte(prefix)), accept()))
	}
	return firewallChain{name: "containers_only", hook: nftables.ChainHookForward,
		rules: append(rules, []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}})}
}

// isBridged matches frames between the ports of a bridge, such as those of virtual machines, which br_netfilter presents
// like routed packets. It is --physdev-is-bridged of ip6tables; nftables has no match of its own for that.
func isBridged() expr.Any {
	const size, bitmask, bridged = 72, 65, 0x04 // struct xt_physdev_info
	info := make(xt.Unknown, size)
	info[bitmask] = bridged
	return &expr.Match{Name: "physdev", Info: &info}
}

// filterForwarding writes the filter, unless it is there.
func (f *Firewall) filterForwarding() error {
	if want := []firewallChain{forwardingChain()}; !f.stands(forwardingTable(), want) {
		return replaceForwardingTable(want)
	}
	return nil
}

// replaceForwardingTable removes the table if there are no chains.
func replaceForwardingTable(chains []firewallChain) error {
	c, err := openNetfilter()
	if err != nil {
		return fmt.Errorf("open netfilter: %w", err)
	}
	table := c.AddTable(forwardingTable()) // so that there is one to delete
	c.DelTable(table)
	for _, w := range chains {
		w.add(c, c.AddTable(table))
	}
	if err := c.Flush(); err != nil {
		return fmt.Errorf("write netfilter table %s: %w", table.Name, err)
	}
	return nil
}

// withOwnedForwarding calls change if paas has turned forwarding on, and this process may change it.
func withOwnedForwarding(change func(ipv6.Forwarding) error) error {
	host := ipv6.HostForwarding()
	if !host.Owned() || os.Geteuid() != 0 {
		return nil
	}
	return host.Locked(func() error {
		if !host.Owned() {
			return nil
		}
		return change(host)
	})
}

// repairForwarding keeps forwarding harmless, also while no container uses it.
func (f *Firewall) repairForwarding() error {
	return withOwnedForwarding(func(host ipv6.Forwarding) error {
		return errors.Join(f.filterForwarding(), host.KeepAdvertisements())
	})
}

// releaseForwarding restores the host's settings, unless another cluster or a network of Docker has IPv6.
func releaseForwarding(id cluster.ClusterID) error {
	return withOwnedForwarding(func(host ipv6.Forwarding) error {
		if err := ipv6.ReleaseBridge(bridgeName(id)); err != nil || slices.ContainsFunc(ipv6.Addressed(), isContainerBridge) {
			return err
		}
		if err := host.Restore(); err != nil {
			return err
		}
		return replaceForwardingTable(nil)
	})
}

func isContainerBridge(name string) bool {
	return slices.ContainsFunc(containerBridges(), func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
