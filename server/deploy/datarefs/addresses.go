package datarefs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// Unreachable returns a warning for each variable that config changes to the private address of an app without a link.
// A rollback restores such a variable. If it kept the address, the credentials that return would go to another host.
func (r *Resolver) Unreachable(config map[string]cluster.Secret) (cluster.Fixes, error) {
	now, err := r.valuesOf(&cluster.Release{Config: r.app.Config})
	next, failed := r.valuesOf(&cluster.Release{Config: config})
	if err := cmp.Or(err, failed); err != nil {
		return nil, err
	}
	var all cluster.Fixes
	for _, key := range slices.Sorted(maps.Keys(next)) {
		host := hostOf(next[key])
		isAddress := strings.ContainsAny(next[key].Text().Reveal(), ":.") || hostKeyRE().MatchString(key)
		if !isAddress || host == hostOf(now[key]) || r.isLinked(string(host)) {
			continue
		}
		to := r.appAt(host)
		if to == nil || to.Name == r.app.Name {
			continue
		}
		if _, linked := r.app.LinkTo(to.Name); linked {
			all = append(all, cluster.Fix{Text: fmt.Sprintf("%s will refer to a host name that the link to %s does not have", key, to.Name)})
			continue
		}
		text := fmt.Sprintf("%s will refer to %s, which is not linked; link it afterwards", key, to.Name)
		all = append(all, cluster.NewFix(text, "paas links add %s %s", r.app.Name, to.Name))
	}
	return all, nil
}

// appAt returns the app that has a private host name, or the member of the app's project that has an alias, or else nil.
func (r *Resolver) appAt(host cluster.Hostname) *cluster.App {
	if strings.HasSuffix(string(host), privateSuffix) {
		return r.st.LookupApp(r.nameAt(host))
	}
	if r.app.Project == nil {
		return nil
	}
	for _, member := range r.st.MembersInOrder(r.app.Project.Name) {
		if slices.Contains(member.Project.Aliases, string(host)) {
			return member
		}
	}
	return nil
}
