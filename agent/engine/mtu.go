package engine

import (
	"cmp"
	"net"
	"os"
	"strings"
)

// ethernetMTU is the MTU that Docker gives to a network unless it is configured otherwise.
const ethernetMTU = 1500

// Uplink returns the interface of the host's IPv4 default route. It has the zero value if there is none.
func Uplink() net.Interface {
	routes, _ := os.ReadFile("/proc/thread-self/net/route") // without it there is no known route
	if found, err := net.InterfaceByName(defaultRouteInterface(string(routes))); err == nil {
		return *found
	}
	return net.Interface{}
}

// defaultRouteInterface reads the kernel's routing table, which lists the route with the lowest metric first.
func defaultRouteInterface(routes string) string {
	const name, destination, mask = 0, 1, 7 // columns
	for line := range strings.Lines(routes) {
		if f := strings.Fields(line); len(f) > mask && f[destination] == "00000000" && f[mask] == "00000000" {
			return f[name]
		}
	}
	return ""
}

// networkMTU returns the MTU of a new network from those of Docker's default bridge and of the uplink; 0 means unknown.
// Docker applies its "mtu" setting only to the default bridge, and never looks at the uplink.
func networkMTU(defaultBridge, uplink int) int {
	configured := cmp.Or(defaultBridge, ethernetMTU)
	return min(configured, cmp.Or(uplink, configured))
}
