package detect

import (
	"paas/builder/schema"
	"paas/cluster"
)

// readTraffic reads the same keys as the flags of "paas traffic set", except the password, which does not belong in
// git.
func readTraffic(process tomlTable, of cluster.ProcessType) *cluster.TrafficRules {
	t := process.table("traffic")
	if t.has("basic_auth") {
		t.failWithFix("basic_auth", cluster.NewFix("set it on the app instead", "paas traffic set --basic-auth NAME"),
			"basic auth cannot be set here, because passwords do not belong in git")
	}
	rules := &cluster.TrafficRules{}
	t.decode(schema.Traffic(), rules)
	rules.Uncached = t.has("cache") && !rules.Cached
	if t.r.err == nil && t.has("sign_in") && !rules.SignIn {
		t.failWithFix("sign_in", cluster.NewFix("remove the key, deploy, and turn it off", "paas traffic unset sign-in"),
			"sign-in cannot be turned off here, so that no deployment or rollback makes an app public")
	}
	if t.r.err == nil {
		process.check("traffic", rules.ValidateFor(of))
	}
	return rules
}
