package ipv6

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
)

const (
	settings = "/proc/sys/net/ipv6/conf/"
	// forwardingMark exists if paas has turned forwarding on. Both last until the host reboots.
	forwardingMark = "/run/paas-ipv6-forwarding"
)

// Prefix returns the unique local network (RFC 4193) of a bridge. With such an address, programs still prefer IPv4.
func Prefix(bridge string) netip.Prefix {
	sum := sha256.Sum256([]byte(bridge))
	return netip.PrefixFrom(netip.AddrFrom16([16]byte{0xfd, sum[0], sum[1], sum[2], sum[3], sum[4]}), 64)
}

// Uplinks returns the interfaces of the host's IPv6 default routes, sorted, or nothing if it has no global address.
func Uplinks() []string {
	addresses, _ := os.ReadFile("/proc/thread-self/net/if_inet6") // both are missing without IPv6
	routes, _ := os.ReadFile("/proc/thread-self/net/ipv6_route")
	return uplinks(string(addresses), string(routes))
}

func uplinks(addresses, routes string) (names []string) {
	if !strings.Contains("\n"+addresses, "\n2") && !strings.Contains("\n"+addresses, "\n3") { // 2000::/3
		return nil
	}
	const length, name = 1, 9 // columns
	for line := range strings.Lines(routes) {
		if f := strings.Fields(line); len(f) > name && f[length] == "00" && f[name] != "lo" {
			names = append(names, f[name])
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// HostIsRouter reports whether something other than paas has turned on forwarding.
func HostIsRouter() bool {
	_, err := os.Stat(forwardingMark)
	return err != nil && get(settings+"all/forwarding") == "1"
}

// PrepareBridge makes the host the gateway of a bridge, and has netfilter see the traffic between its containers. It changes
// only what differs. The firewall's rules must be in place.
func PrepareBridge(bridge *net.Interface) error {
	if get("/proc/sys/net/bridge/bridge-nf-call-ip6tables") == "" {
		return errors.New("the kernel module br_netfilter is not loaded, so containers could reach each other")
	}
	if err := errors.Join(set("/sys/class/net/"+bridge.Name+"/bridge/nf_call_ip6tables", "1"),
		set(settings+bridge.Name+"/accept_ra", "0"), set(settings+bridge.Name+"/disable_ipv6", "0")); err != nil {
		return err
	}
	if err := addAddress(bridge.Index, Prefix(bridge.Name).Addr().Next()); err != nil {
		return err
	}
	return enableForwarding(settings, forwardingMark)
}

// enableForwarding first tells the interfaces that accept router advertisements to keep doing so. Otherwise the kernel would
// delete their default routes.
func enableForwarding(dir, mark string) error {
	if get(dir+"all/forwarding") == "1" {
		return nil
	}
	all, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range all {
		if at := dir + e.Name(); get(at+"/accept_ra") == "1" && get(at+"/forwarding") == "0" {
			if err := set(at+"/accept_ra", "2"); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	if err := os.WriteFile(mark, nil, 0o600); err != nil {
		return err
	}
	return set(dir+"all/forwarding", "1")
}

// get returns a setting of the kernel, or "" if it has none.
func get(file string) string {
	value, _ := os.ReadFile(file)
	return strings.TrimSpace(string(value))
}

func set(file, value string) error {
	if get(file) == value {
		return nil
	}
	if err := os.WriteFile(file, []byte(value), 0o600); err != nil {
		return fmt.Errorf("change a kernel setting: %w", err)
	}
	return nil
}
