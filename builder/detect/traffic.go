package detect

import (
	"paas/builder/schema"
	"paas/cluster"
)

// readTraffic reads the same keys as the flags of "paas traffic set", except the password, which does not belong in
// git.
func readTraffic(process tomlTable, of cluster.ProcessType) *cluster.TrafficRules {
	t := process.table("traffic")
	if _, there := t.values["basic_auth"]; there {
		t.failHint("basic_auth", "set it on the app instead: paas traffic set --basic-auth NAME",
			"basic auth cannot be set here, because passwords do not belong in git")
	}
	t.only(schema.Traffic())
	rules := &cluster.TrafficRules{Allow: t.prefixes("allow"), Deny: t.prefixes("deny"), Sticky: t.boolean("sticky")}
	if _, there := t.values["cache"]; there {
		rules.Cached = t.boolean("cache")
		rules.Uncached = !rules.Cached
	}
	if text := t.text("rate"); text != "" {
		rate, err := cluster.ParseRate(text)
		t.check("rate", err)
		rules.Rate = rate
	}
	if t.r.err == nil {
		process.check("traffic", rules.ValidateFor(of))
	}
	return rules
}

// prefixes returns a list of address ranges, or nil if the key is absent.
func (t tomlTable) prefixes(key string) []string {
	all, err := cluster.ParsePrefixes(key, t.lines(key, "192.0.2.0/24"))
	t.check(key, err)
	return all
}

// boolean returns a boolean, or false if the key is absent.
func (t tomlTable) boolean(key string) bool {
	v, there := t.values[key]
	is, ok := v.(bool)
	if there && !ok {
		t.failHint(key, "write it as "+key+" = true", "%s must be true or false", join(t.path, key))
	}
	return is
}
