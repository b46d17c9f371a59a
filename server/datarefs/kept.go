package datarefs

import (
	"cmp"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/services"
)

// Kept returns the variables that must stay as they are when the app returns to the release old, sorted.
func (r *Resolver) Kept(old *cluster.Release) (kept []api.KeptVariable, err error) {
	now, err := r.plane.Unseal(r.app.Key(), r.app.Config)
	if err != nil {
		return nil, err
	}
	then, err := r.plane.Unseal(r.app.Key(), old.Config)
	if err != nil {
		return nil, err
	}
	for _, d := range cluster.ConfigDifferences(r.app.Config, old.Config) {
		if reason := r.reasonToKeep(d.Key, now[d.Key], then[d.Key]); reason != "" {
			kept = append(kept, api.KeptVariable{Name: d.Key, Reason: reason})
		}
	}
	return kept, nil
}

// reasonToKeep returns why a variable must not get its earlier value, or "". An unset variable has the value "".
func (r *Resolver) reasonToKeep(key string, now, then cluster.Redacted) string {
	if endpoint(now) == endpoint(then) {
		return ""
	}
	if l, linked := r.linkOf(key); linked {
		if now == "" && slices.Contains(wordRE().FindAllString(then.Reveal(), -1), string(l.Host)) {
			return "" // it was unset by mistake, or its release failed
		}
		return "it belongs to the link to " + string(l.To)
	}
	switch from, to := r.database(key, now), r.database(key, then); {
	case then == "" && r.generated(key):
		return "it is a generated secret"
	case then == "" || from == to:
		return ""
	case now == "" && r.unlinked(key, to):
		return "no link sets it any more; paas apply sets it again"
	case now == "" && r.inUse(to):
		return ""
	default:
		return "its earlier value refers to " + cmp.Or(to, otherDatabase)
	}
}

// inUse reports whether the app has a link to a database that no other link has replaced.
func (r *Resolver) inUse(database string) bool {
	return slices.ContainsFunc(r.app.Links, func(l cluster.Link) bool {
		to, err := r.st.App(l.To)
		return err == nil && database == "database "+string(l.To) && (l.Variable != "" || r.app.SameProject(to))
	})
}

// unlinked reports whether key is the usual variable of a project's database, and was removed by command while the file
// still sets it. Unlike other links, the one to that database outlives paas unlink.
func (r *Resolver) unlinked(key, database string) bool {
	to := r.st.LookupApp(cluster.AppName(strings.TrimPrefix(database, "database ")))
	if to == nil || to.Service == nil || !r.app.SameProject(to) || !slices.Contains(r.app.Project.Owned.Keys, key) {
		return false
	}
	recipe, err := services.Find(to.Service.Kind)
	return err == nil && recipe.Variable == key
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
