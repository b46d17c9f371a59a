package compose

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"paas/cluster"
)

// silentKeys change nothing that a deployed service could observe, or are ignored by Docker Compose too.
const silentKeys = `annotations attach develop isolation deploy.endpoint_mode build.labels build.tags build.cache_from
	build.cache_to build.isolation build.provenance build.sbom`

// differingKeys can break a service if they have no effect. The values are hints.
var differingKeys = map[string]string{
	"dns":               "remove it, and list the names that only this server knows in extra_hosts",
	"dns_search":        "remove it, and use full host names",
	"mac_address":       "remove it; each replica gets its own address",
	"build.extra_hosts": "remove it, and use names that DNS resolves",
}

// tuningRE matches the kernel parameters without which a service still works.
var tuningRE = cluster.Pattern(`^net\.(core\.|ipv4\.(tcp_|ip_local_port_range|ip_unprivileged_port_start)|ipv6\.conf\.\w+\.disable_ipv6)|^vm\.`)

func isPrivateResolver(text string) bool {
	address, _ := netip.ParseAddr(text)              // the zero value is not global
	shared := netip.MustParsePrefix("100.64.0.0/10") // RFC 6598; Tailscale uses it
	return text != "127.0.0.11" && (address.IsPrivate() || !address.IsGlobalUnicast() || shared.Contains(address))
}

// reviewIgnored handles a key that paas does not implement. It refuses one that the service may depend on, and notes one
// that only changes its behavior. Projects from before cluster.ComposeStrictKeys only get notes.
func (s *service) reviewIgnored(key string) {
	switch {
	case among(silentKeys, key), among(namespaceKeys, key):
	case key == "logging" && among("json-file local journald", cmp.Or(s.Logging.Driver, "local")):
	case key == "logging" && s.Logging.Driver != "none":
		s.differsWithFixes(key, offer("remove it, and forward the logs with a drain", "paas help drains"), "paas collects the logs, and uses no other driver")
	case key == "dns" && !slices.ContainsFunc(s.DNS, isPrivateResolver):
		s.note(key, "", "ignored: containers use the DNS servers of their node")
	case key == "sysctls":
		for _, name := range slices.Sorted(maps.Keys(s.Sysctls)) {
			if tuningRE().MatchString(name) {
				s.note(key+":"+name, "", "%s is ignored", name)
			} else {
				s.differs(key+":"+name, "remove it", "%s cannot be set", name)
			}
		}
	case differingKeys[key] != "":
		s.differs(key, differingKeys[key], "it is not supported")
	default:
		s.note(key, "", "%s", strings.TrimSuffix("ignored: "+ignoredKeys[key], ": "))
	}
}
