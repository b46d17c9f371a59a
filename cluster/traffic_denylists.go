package cluster

import (
	"cmp"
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

// Denylist describes one of the lists of TrafficRules whose entries refuse requests. The entries of a file and those of commands
// add up, and removing one is an effect that needs consent.
type Denylist struct {
	// Name is that of the rule's flag.
	Name string
	// Effect begins the text of the effect that lifts an entry. It must not change, because approvals store that text.
	Effect string
	// Entries returns the field of t.
	Entries func(t *TrafficRules) *[]string
	// Parse checks entries. Its result is sorted and has no duplicates.
	Parse func(entries []string) ([]string, error)
	// covers reports whether outer denies every request that inner does.
	covers func(outer, inner []string) bool
}

// Denylists returns all denylists.
func Denylists() []Denylist {
	parseAddresses := func(words []string) ([]string, error) { return ParsePrefixes("deny", words) }
	return []Denylist{
		{"deny", "admits addresses", func(t *TrafficRules) *[]string { return &t.Deny }, parseAddresses, PrefixesCover},
		{"deny-agent", "admits user agents", func(t *TrafficRules) *[]string { return &t.DenyAgents }, ParseDeniedAgents, agentsCover},
		{"deny-path", "serves paths", func(t *TrafficRules) *[]string { return &t.DenyPaths }, ParseDeniedPaths, pathsCover},
	}
}

// Lifted returns the denylists of t that admit a request which those of was refuse.
func (t *TrafficRules) Lifted(was *TrafficRules) []Denylist {
	return slices.DeleteFunc(Denylists(), func(l Denylist) bool { return l.covers(*l.Entries(t), *l.Entries(was)) })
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

func (t *TrafficRules) validateDenylists() error {
	for _, l := range Denylists() {
		if _, err := l.Parse(*l.Entries(t)); err != nil {
			return err
		}
	}
	return nil
}

// DeniesAgents reports whether t denies all user agents that contain one of texts.
func (t *TrafficRules) DeniesAgents(texts ...string) bool { return agentsCover(t.DenyAgents, texts) }

// DeniesPaths reports whether t denies all of the prefixes.
func (t *TrafficRules) DeniesPaths(prefixes ...string) bool { return pathsCover(t.DenyPaths, prefixes) }

func agentsCover(outer, inner []string) bool { return allMatch(outer, inner, strings.Contains) }

func pathsCover(outer, inner []string) bool { return allMatch(outer, inner, urlpath.HasPrefix) }

func allMatch(rules, values []string, matches func(value, rule string) bool) bool {
	for _, value := range values {
		if !slices.ContainsFunc(rules, func(rule string) bool { return matches(strings.ToLower(value), strings.ToLower(rule)) }) {
			return false
		}
	}
	return true
}

// hasClientRules reports whether t has a rule that needs LevelClientRules.
func (t *TrafficRules) hasClientRules() bool {
	return len(t.DenyAgents)+len(t.DenyPaths) > 0 || t.LogAddress != LogFullAddress
}

// addClientRules adds the denied user agents and paths of other, and its LogAddress if that logs less. It reports whether
// other has any of these rules.
func (t *TrafficRules) addClientRules(other *TrafficRules) bool {
	if !other.hasClientRules() {
		return false
	}
	t.DenyAgents, t.DenyPaths = unionOf(t.DenyAgents, other.DenyAgents), unionOf(t.DenyPaths, other.DenyPaths)
	if t.LogAddress != LogNoAddress {
		t.LogAddress = cmp.Or(other.LogAddress, t.LogAddress)
	}
	return true
}
