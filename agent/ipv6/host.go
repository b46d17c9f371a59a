package ipv6

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
)

const settings = "/proc/sys/net/ipv6/conf/"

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
	return addAddress(bridge.Index, Prefix(bridge.Name).Addr().Next())
}

// ReleaseBridge removes the address that PrepareBridge has added, if any.
func ReleaseBridge(name string) error {
	if !slices.Contains(Addressed(), name) {
		return nil
	}
	return set(settings+name+"/disable_ipv6", "1")
}

// Addressed returns the interfaces that have an IPv6 address of global scope, which includes private ones.
func Addressed() (names []string) {
	const scope, name = 3, 5 // columns
	for line := range strings.Lines(get("/proc/thread-self/net/if_inet6")) {
		if f := strings.Fields(line); len(f) > name && f[scope] == "00" {
			names = append(names, f[name])
		}
	}
	return names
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
