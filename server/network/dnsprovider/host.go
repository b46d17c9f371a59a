package dnsprovider

import (
	"net/netip"
	"slices"
)

// Host summarizes the address records of exactly one name. Wildcards that match the name are ignored.
type Host struct {
	// IPs are the values of its A and AAAA records, sorted.
	IPs []netip.Addr
	// TTL is their longest time to live in seconds.
	TTL int
	// Indirect is set if something else decides where the name leads: a CNAME, an alias or a routing policy.
	Indirect bool
	// Proxied is set if visitors reach the addresses through the provider's proxy.
	Proxied bool
}

// add takes a record of the name into account.
func (h *Host) add(kind, value string, ttl int) {
	if kind == "CNAME" {
		h.Indirect = true
	}
	if ip, err := netip.ParseAddr(value); err == nil && (kind == "A" || kind == "AAAA") {
		h.TTL = max(h.TTL, ttl)
		if i, found := slices.BinarySearchFunc(h.IPs, ip, netip.Addr.Compare); !found {
			h.IPs = slices.Insert(h.IPs, i, ip)
		}
	}
}

// kind returns the record's type.
func (r Record) kind() string {
	switch ip, err := netip.ParseAddr(r.Value); {
	case err != nil:
		return "TXT"
	case ip.Is4():
		return "A"
	}
	return "AAAA"
}

// data returns the record's value in zone file syntax.
func (r Record) data() string {
	if r.kind() == "TXT" {
		return `"` + r.Value + `"`
	}
	return r.Value
}

// has reports whether a provider's data is the record's value. An IPv6 address has many spellings.
func (r Record) has(data string) bool {
	if ip, err := netip.ParseAddr(data); err == nil {
		data = ip.String()
	}
	return data == r.Value || data == r.data()
}
