package setting

import (
	_ "embed"
	"net/netip"
	"strings"

	"paas/cluster"
)

// published are the ranges that operators of large networks publish, a line each:
// name and prefix. See its comments for sources and dates.
//
//go:embed proxies.txt
var published string

// ParseProxies parses addresses, CIDR prefixes and names of published ranges.
func ParseProxies(words []string) ([]netip.Prefix, error) {
	var all []netip.Prefix
	ranges, names := publishedRanges()
	for _, word := range words {
		if known := ranges[strings.ToLower(word)]; known != nil {
			all = append(all, known...)
			continue
		}
		prefix, err := netip.ParsePrefix(word)
		if addr, err2 := netip.ParseAddr(word); err2 == nil && addr.Zone() == "" {
			prefix, err = netip.PrefixFrom(addr, addr.BitLen()), nil
		}
		if err != nil {
			return nil, cluster.Invalid("trust-proxy", "invalid proxy %q", word).
				Because("it must be an IP address, a CIDR range, or one of %s", strings.Join(names, ", ")).
				WithHint("write it as 192.0.2.10, 10.0.0.0/8 or " + names[0])
		}
		if prefix.Bits() == 0 {
			return nil, cluster.Invalid("trust-proxy", "%s matches every address", word).
				Because("any client could then spoof its IP address").WithHint("list only the addresses of your proxies")
		}
		all = append(all, netip.PrefixFrom(prefix.Addr().Unmap(), prefix.Bits()).Masked())
	}
	return all, nil
}

func publishedRanges() (ranges map[string][]netip.Prefix, names []string) {
	ranges = map[string][]netip.Prefix{}
	for line := range strings.Lines(published) {
		name, prefix, ok := strings.Cut(strings.TrimSpace(line), " ")
		if !ok || name == "#" {
			continue
		}
		if ranges[name] == nil {
			names = append(names, name)
		}
		ranges[name] = append(ranges[name], netip.MustParsePrefix(prefix))
	}
	return ranges, names
}
