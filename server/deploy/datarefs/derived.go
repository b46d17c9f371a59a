package datarefs

import (
	"cmp"
	"slices"

	"paas/cluster"
	"paas/services/dbenv"
)

// groups returns the groups of derived variables that the values ask for.
func (all Values) groups() []dbenv.Group { return dbenv.Parse(all[dbenv.Setting].Text().Reveal()) }

// derives reports whether a replica with these values gets the variables of a group.
func (all Values) derives(g dbenv.Group) bool {
	if !slices.Contains(all.groups(), g) {
		return false
	}
	config := make(map[string]cluster.Redacted, len(all))
	for key, v := range all {
		config[key] = v.Text()
	}
	config[dbenv.Setting] = cluster.Redacted(g)
	return len(dbenv.Variables(config)) > 0
}

// reasonToKeepGroups returns why dbenv.Setting must not get its earlier value, or "".
func reasonToKeepGroups(now, then Values) string {
	for _, g := range now.groups() {
		if now.derives(g) && !slices.Contains(then.groups(), g) {
			return "the app reaches its database through " + g.Pattern()
		}
	}
	return ""
}

// addLaravel enters the database of Laravel's variables under dbenv.Setting. Without them Laravel starts on SQLite, so their
// loss is a move although DATABASE_URL stays. An app that loses another group fails to connect instead.
func (u uses) addLaravel(values Values) {
	switch {
	case u[dbenv.Source] == "":
		delete(u, dbenv.Setting)
	case values.derives(dbenv.Laravel):
		u[dbenv.Setting] = u[dbenv.Source]
	case slices.Contains(values.groups(), dbenv.Laravel):
		u[dbenv.Setting] = cmp.Or(u["DB_URL"], u["DB_HOST"])
	default:
		u[dbenv.Setting] = ""
	}
}
