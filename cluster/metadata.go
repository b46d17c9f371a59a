package cluster

import (
	"net/netip"
	"slices"
)

// MetadataNetworks returns the addresses of cloud metadata services, which hand out a machine's credentials. Neither
// apps nor user-supplied targets may reach them. OpenStack's IPv6 address is omitted: it is link-local, so no bridge
// forwards it and it is never a valid target.
func MetadataNetworks() []netip.Prefix { return slices.Clone(metadataNetworks) }

var metadataNetworks = []netip.Prefix{
	netip.MustParsePrefix("169.254.0.0/16"),         // AWS, Azure, Google, Hetzner, DigitalOcean, OpenStack and others
	netip.MustParsePrefix("100.100.100.200/32"),     // Alibaba
	netip.MustParsePrefix("192.0.0.192/32"),         // Oracle
	netip.MustParsePrefix("168.63.129.16/32"),       // Azure's agent
	netip.MustParsePrefix("fd00:ec2::254/128"),      // AWS
	netip.MustParsePrefix("fd00:ec2::23/128"),       // AWS pod identity
	netip.MustParsePrefix("fd20:ce::254/128"),       // Google
	netip.MustParsePrefix("fd00:c1::a9fe:a9fe/128"), // Oracle
	netip.MustParsePrefix("fd00:100::100:200/128"),  // Alibaba
	netip.MustParsePrefix("fd00:42::42/128"),        // Scaleway
	netip.MustParsePrefix("fd00:a9fe:a9fe::1/128"),  // Akamai
}

// ServesMetadata reports whether ip is in MetadataNetworks.
func ServesMetadata(ip netip.Addr) bool {
	return slices.ContainsFunc(metadataNetworks, func(n netip.Prefix) bool { return n.Contains(ip) })
}
