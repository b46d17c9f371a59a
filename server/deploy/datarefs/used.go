package datarefs

import (
	"paas/cluster"
)

// Used returns the managed databases that the variables and files of a release refer to. A link alone says less, because
// a project links all of its services, and a link stays when another one takes over its variable.
func (r *Resolver) Used(release *cluster.Release) (map[cluster.AppName]bool, error) {
	values, err := r.valuesOf(release)
	used := map[cluster.AppName]bool{}
	for _, v := range values {
		for _, name := range r.databasesIn(v) {
			used[cluster.AppName(name)] = true
		}
	}
	return used, err
}
