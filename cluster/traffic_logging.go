package cluster

import "net/netip"

// AddressLogging is how much of a client's address is logged.
type AddressLogging string

// The values of TrafficRules.LogAddress.
const (
	LogFullAddress  AddressLogging = ""
	LogShortAddress AddressLogging = "short" // the /24 of IPv4, or the /48 of IPv6
	LogNoAddress    AddressLogging = "none"
)

// ParseAddressLogging parses "full", "short" or "none".
func ParseAddressLogging(text string) (AddressLogging, error) {
	switch l := AddressLogging(text); l {
	case "full":
		return LogFullAddress, nil
	case LogFullAddress, LogShortAddress, LogNoAddress:
		return l, nil
	}
	return "", Invalid("log-address", "log-address %s is not valid", Quote(text)).Because("it must be full, short or none").
		WithFlags("for example", "log-address=short")
}

// Apply returns what may be logged of an address: itself, a CIDR range, or "".
func (l AddressLogging) Apply(address string) string {
	if l == LogFullAddress {
		return address
	}
	a, err := netip.ParseAddr(address)
	if err != nil || l != LogShortAddress {
		return ""
	}
	bits := 48
	if a = a.Unmap(); a.Is4() {
		bits = 24
	}
	return netip.PrefixFrom(a, bits).Masked().String()
}

func (l AddressLogging) validate() error {
	parsed, err := ParseAddressLogging(string(l))
	if err == nil && parsed != l {
		return Invalid("log-address", "log-address is not in canonical form").WithHint("omit it to log the full address")
	}
	return err
}
