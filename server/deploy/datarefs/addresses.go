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
		text := fmt.Sprintf("%s will refer to %s, which is not linked", key, to.Name)
		if r.app.Child != nil || to.Child != nil { // temporary apps cannot be linked by command
			all = append(all, cluster.Fix{Text: text})
			continue
		}
		all = append(all, cluster.NewFix(text+"; link it afterwards", "paas links add %s %s", r.app.Name, to.Name))
	}
	return all, nil
}

// Misdirected returns a warning if a rollback to old keeps a URL that had another host then, and restores other
// variables. The app may send those to the wrong host. config has the variables after the rollback. The URL of a managed
// database needs no warning, because it has its own credentials.
func (r *Resolver) Misdirected(old *cluster.Release, config map[string]cluster.Secret) (string, error) {
	now, err := r.valuesOf(&cluster.Release{Config: r.app.Config})
	then, failed := r.valuesOf(&cluster.Release{Config: old.Config})
	next, refused := r.valuesOf(&cluster.Release{Config: config})
	if err := cmp.Or(err, failed, refused); err != nil {
		return "", err
	}
	var urls, restored []string
	for _, key := range slices.Sorted(maps.Keys(next)) {
		switch v := next[key]; {
		case v.Text() == "" || v.Parts() != nil:
		case v.Text() == now[key].Text():
			if isURL(v) && isURL(then[key]) && hostOf(v) != hostOf(then[key]) && !r.leadsToSameLink(v, then[key]) {
				urls = append(urls, key)
			}
		case v.Text() == then[key].Text():
			restored = append(restored, key)
		}
	}
	if urls == nil || restored == nil {
		return "", nil
	}
	return fmt.Sprintf("the host in %s does not return to that of %s, and may receive earlier credentials from %s",
		strings.Join(urls, ", "), old.Version, strings.Join(restored, ", ")), nil
}

func isURL(v Value) bool { return strings.Contains(v.Text().Reveal(), "://") }

// leadsToSameLink reports whether two values have addresses of one link, which may have several host names.
func (r *Resolver) leadsToSameLink(a, b Value) bool {
	return slices.ContainsFunc(r.app.Links, func(l cluster.Link) bool { return r.leadsTo(a, l) && r.leadsTo(b, l) })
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
