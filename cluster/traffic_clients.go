package cluster

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"paas/cluster/urlpath"
)

const (
	// MaxAgentBytes limits a user agent in a rule and in the request log, so that each logged one can be denied.
	MaxAgentBytes = 200
	// maxDenied limits the denied user agents, and the denied paths, because routers scan them for every request.
	maxDenied = 100
)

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

func printableASCII(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool { return c < ' ' || c > '~' })
}

// ParseDeniedAgents checks the texts of TrafficRules.DenyAgents. The result is sorted and has no duplicates.
func ParseDeniedAgents(texts []string) ([]string, error) {
	for _, text := range texts {
		bad := Invalid("deny-agent", "user agent %s is not valid", Quote(text)).
			WithFix("for example", "paas traffic block --agent ExampleBot")
		switch {
		case len(strings.TrimSpace(text)) < 3 || len(text) > MaxAgentBytes || !printableASCII(text):
			return nil, bad.Because("it must have 3 to %d printable ASCII characters", MaxAgentBytes)
		case strings.Trim(text, "*") != text:
			return nil, bad.Because("a rule has no wildcards: it denies all user agents that contain its text")
		}
	}
	return limitDenied("deny-agent", texts)
}

// ParseDeniedPaths is like ParseDeniedAgents for TrafficRules.DenyPaths.
func ParseDeniedPaths(paths []string) ([]string, error) {
	for _, path := range paths {
		if err := urlpath.ValidatePrefix(path); err != nil {
			return nil, Invalid("deny-path", "the denied path is not valid").Because("%v", err).
				WithFix("for example", "paas traffic block /wp-admin")
		}
	}
	return limitDenied("deny-path", paths)
}

func limitDenied(name string, all []string) ([]string, error) {
	if all = unionOf(all, nil); len(all) > maxDenied {
		return nil, Invalid(name, "the list of %s is too long", name).Because("it has %d entries; the limit is %d", len(all), maxDenied).
			WithFix("see which you can remove", "paas traffic")
	}
	return all, nil
}

func (t *TrafficRules) validateClients() error {
	_, agents := ParseDeniedAgents(t.DenyAgents)
	_, paths := ParseDeniedPaths(t.DenyPaths)
	parsed, logging := ParseAddressLogging(string(t.LogAddress))
	if logging == nil && parsed != t.LogAddress {
		logging = Invalid("log-address", "log-address is not in canonical form").WithHint("omit it to log the full address")
	}
	return cmp.Or(agents, paths, logging)
}

// DeniesAgents reports whether t denies all user agents that contain one of texts.
func (t *TrafficRules) DeniesAgents(texts ...string) bool {
	return allMatch(t.DenyAgents, texts, strings.Contains)
}

// DeniesPaths reports whether t denies all of the prefixes.
func (t *TrafficRules) DeniesPaths(prefixes ...string) bool {
	return allMatch(t.DenyPaths, prefixes, urlpath.HasPrefix)
}

func allMatch(rules, values []string, matches func(value, rule string) bool) bool {
	for _, value := range values {
		if !slices.ContainsFunc(rules, func(rule string) bool { return matches(strings.ToLower(value), strings.ToLower(rule)) }) {
			return false
		}
	}
	return true
}

// addClientRules adds the denied user agents and paths of other, and its LogAddress if that logs less. It reports whether
// other has any of these rules.
func (t *TrafficRules) addClientRules(other *TrafficRules) bool {
	if other.RouterLevel() < LevelClientRules {
		return false
	}
	t.DenyAgents, t.DenyPaths = unionOf(t.DenyAgents, other.DenyAgents), unionOf(t.DenyPaths, other.DenyPaths)
	if t.LogAddress != LogNoAddress {
		t.LogAddress = cmp.Or(other.LogAddress, t.LogAddress)
	}
	return true
}
