package datarefs

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/services/dbenv"
)

// Kept returns the variables that must stay as they are when the app returns to the release old, sorted.
func (r *Resolver) Kept(old *cluster.Release) ([]api.KeptVariable, error) {
	reasons, err := r.reasonsToKeep(old)
	return r.listKept(reasons), err
}

// KeptConfig is Kept for a rollback that keeps all variables. Those that the commands of old need still return if they
// are unset.
func (r *Resolver) KeptConfig(old *cluster.Release) ([]api.KeptVariable, error) {
	reasons, err := r.reasonsToKeep(old)
	if err != nil {
		return nil, err
	}
	for _, d := range cluster.ConfigDifferences(r.app.Config, old.Config) {
		if !r.lacks(old, d.Key) {
			reasons[d.Key] = cmp.Or(reasons[d.Key], "only the code is rolled back")
		}
	}
	return r.listKept(reasons), nil
}

// lacks reports whether a command of old needs a variable that the app does not have now.
func (r *Resolver) lacks(old *cluster.Release, key string) bool {
	if _, set := r.app.Config[key]; set {
		return false
	}
	for _, p := range old.Processes {
		if slices.Contains(cluster.References(strings.Join(slices.Concat(p.Command, p.Check.Command), " ")), key) {
			return true
		}
	}
	return false
}

func (r *Resolver) listKept(reasons map[string]string) (kept []api.KeptVariable) {
	for _, key := range slices.Sorted(maps.Keys(reasons)) {
		if reasons[key] != "" {
			_, set := r.app.Config[key]
			kept = append(kept, api.KeptVariable{Name: key, Reason: reasons[key], Unset: !set})
		}
	}
	return kept
}

// reasonsToKeep returns the reason for each variable that differs in old, which is "" if it may return.
func (r *Resolver) reasonsToKeep(old *cluster.Release) (map[string]string, error) {
	now, err := r.valuesOf(&cluster.Release{Config: r.app.Config})
	then, failed := r.valuesOf(&cluster.Release{Config: old.Config})
	if err := cmp.Or(err, failed); err != nil {
		return nil, err
	}
	reasons := map[string]string{}
	for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(now)), maps.Keys(then)) {
		if a, b := r.app.Config[key], old.Config[key]; !bytes.Equal(a.Box, b.Box) || !slices.Equal(a.Links, b.Links) {
			reasons[key] = r.reasonToKeep(old.Version, key, now[key], then[key])
		}
	}
	if old.Version < r.app.Current { // the retry of a later release is meant to change them
		reasons[dbenv.Setting] = reasonToKeepGroups(now, then)
	}
	r.keepTogether(reasons, now, then)
	return reasons, nil
}

// reasonToKeep returns why a variable must not get its value in the release old, or "". An unset variable has the zero Value.
func (r *Resolver) reasonToKeep(old cluster.ReleaseVersion, key string, now, then Value) string {
	if endpoint(now) == endpoint(then) && (then.references() == nil || slices.Equal(now.hosts(), then.hosts())) {
		return ""
	}
	unset := now.Text() == ""
	revoked := slices.ContainsFunc(then.hosts(), func(host cluster.Hostname) bool { return r.revoked(then, host) })
	l, linked := r.linkOf(key)
	// A variable that a user has pointed away from a linked app returns like any other, together with its credentials.
	// That also holds if the user did so in old, and a rollback has restored the link's URL since.
	undone := linked && then.Text() != "" && !r.otherLinkSet(old, key, l) && r.wasSetBefore(old, key)
	overridden := !unset && r.targetAt(l.Host) == nil && (!r.leadsTo(now, l) || undone)
	if linked && !overridden {
		if unset && !revoked && r.leadsTo(then, l) {
			return "" // it was unset by mistake, or its release failed
		}
		return "it belongs to the link to " + string(l.To)
	}
	switch from, to := r.database(now), r.database(then); {
	case then.Text() == "" && r.generated(key):
		return "it is a generated secret"
	case then.Text() == "":
		return ""
	case from != to && !unset:
		return "its earlier value refers to " + cmp.Or(to, otherDatabase)
	case revoked:
		return "its earlier password is no longer valid"
	}
	for _, host := range then.hosts() {
		if !r.inUse(host) && !now.Uses(host) {
			return "its earlier value refers to database " + string(r.nameAt(host))
		}
	}
	host := cmp.Or(r.databaseAt(hostOf(then)), hostOf(then))
	if unset && strings.HasSuffix(string(host), privateSuffix) && !r.inUse(host) && r.st.LookupApp(r.nameAt(host)) != nil {
		return "the link to " + string(r.nameAt(host)) + " was removed"
	}
	return ""
}

// otherLinkSet reports whether the release old was made to give a variable of l to another link.
func (r *Resolver) otherLinkSet(old cluster.ReleaseVersion, key string, l cluster.Link) bool {
	for x := range r.st.Deployments(r.app.Name) {
		if x.Release == old && x.Relink != nil && x.Relink.Link.Host != l.Host && slices.Contains(x.Relink.Link.Variables(), key) {
			return true
		}
	}
	return false
}

// wasSetBefore reports whether a variable has its present value from a release before old. A value that is set again has
// another ciphertext.
func (r *Resolver) wasSetBefore(old cluster.ReleaseVersion, key string) bool {
	for release := range r.st.Releases(r.app.Name) {
		if release.Version < old && bytes.Equal(release.Config[key].Box, r.app.Config[key].Box) {
			return true
		}
	}
	return false
}

// keepTogether adds reasons so that a login in separate variables does not return in part, and so that no variable
// returns to a database that the kept ones have left.
func (r *Resolver) keepTogether(reasons map[string]string, now, then Values) {
	stays, left, replaced := map[cluster.Hostname]string{}, map[cluster.Hostname]string{}, map[cluster.Hostname]string{}
	for _, k := range r.listKept(reasons) {
		for _, host := range now[k.Name].hosts() {
			if now[k.Name].isSeparate(host) {
				stays[host] = k.Name
			}
		}
		for _, host := range then[k.Name].hosts() {
			if then[k.Name].isSeparate(host) || !now.Uses(host) {
				left[host] = k.Name
			} else if r.lostVariable(host, k.Name) {
				replaced[host] = k.Name
			}
		}
	}
	for key, reason := range reasons {
		with := ""
		for _, host := range now[key].hosts() {
			with = cmp.Or(with, stays[host])
		}
		for _, host := range then[key].hosts() {
			with = cmp.Or(with, left[host])
			if !now[key].Uses(host) {
				with = cmp.Or(with, replaced[host])
			}
		}
		if reason == "" && with != "" {
			reasons[key] = "it belongs to the same database as " + with
		}
	}
}

// lostVariable reports whether the link at host has no variable, and key belongs to another link. The app has then left that
// database, even if a variable that has outlived the link still refers to it.
func (r *Resolver) lostVariable(host cluster.Hostname, key string) bool {
	l, linked := r.linkOf(key)
	t := r.targetAt(host)
	return linked && l.Host != host && (t == nil || t.link.Variable == "")
}

// generated reports whether a build gave the variable a random default. If a rollback removed it, the next deployment
// would generate another value.
func (r *Resolver) generated(key string) bool {
	for release := range r.st.Releases(r.app.Name) {
		if release.Origin != nil && release.Origin.Generated[key] != "" {
			return true
		}
	}
	return false
}
