package datarefs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/builder/detect"
	"paas/builder/mask"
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

// Misdirected returns a warning for each URL and credential of which a rollback to old restores only one, so that the
// app may send the credential to the wrong host. config has the restored and the kept variables. Only the names show
// what belongs together: API_TOKEN is taken to be for API_URL, because they begin with the same word.
func (r *Resolver) Misdirected(old *cluster.Release, config map[string]cluster.Secret) (cluster.Fixes, error) {
	now, err := r.valuesOf(&cluster.Release{Config: r.app.Config})
	then, failed := r.valuesOf(&cluster.Release{Config: old.Config})
	next, refused := r.valuesOf(&cluster.Release{Config: config})
	if err := cmp.Or(err, failed, refused); err != nil {
		return nil, err
	}
	var all cluster.Fixes
	keys := slices.Sorted(maps.Keys(next))
	for _, url := range keys {
		if !isURL(next[url]) || detect.Public(url) || passwordInURLRE().MatchString(next[url].Text().Reveal()) {
			continue
		}
		for _, key := range keys {
			isSecret := mask.IsCredential(key) && !detect.Public(key) && next[key].Text() != ""
			if !isSecret || firstWord(key) != firstWord(url) {
				continue
			}
			together := func(release Values) bool {
				return release[key].Text() == next[key].Text() && r.sameHost(release[url], next[url])
			}
			if together(now) || together(then) {
				continue
			}
			text := fmt.Sprintf("only one of %s and %s returns to %s, so the app may send the credential to the wrong host",
				url, key, old.Version)
			// A variable that a command lacks returns anyway. The advice names no flag, because retries and pages show it too.
			if !r.lacks(old, url) && !r.lacks(old, key) {
				text += "; to avoid that, keep the current variables"
			}
			all = append(all, cluster.Fix{Text: text})
		}
	}
	return all, nil
}

// passwordInURLRE matches a URL that has its own password.
var passwordInURLRE = cluster.Pattern(`://[^/@]*:[^/]*@`)

func firstWord(key string) string {
	word, _, _ := strings.Cut(key, "_")
	return word
}

func isURL(v Value) bool { return strings.Contains(v.Text().Reveal(), "://") }

// sameHost reports whether two addresses lead to the same host. A link may have several names.
func (r *Resolver) sameHost(a, b Value) bool {
	return hostOf(a) == hostOf(b) ||
		slices.ContainsFunc(r.app.Links, func(l cluster.Link) bool { return r.leadsTo(a, l) && r.leadsTo(b, l) })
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
