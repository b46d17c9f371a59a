package datarefs

import (
	"maps"
	"strings"

	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
)

// otherDatabase stands for a value that refers to no managed database.
const otherDatabase = "another database"

// unmanagedDatabase stands for the URL of a database that paas does not manage. In uses, its host and path follow, which
// a preview must not show.
const unmanagedDatabase = "an unmanaged database"

const databaseSchemes = `(?:postg|mysql|mariadb|redis|valkey|mongodb|sqlserver|mssql)[a-z0-9+]*://`

var databaseURLRE = cluster.Pattern(`^(?:jdbc:)?` + databaseSchemes + `(?:.*@)?([^?;]*)`)

// uses maps variables or paths to the data that they refer to, which is "" for none.
type uses map[string]string

// databases returns the databases in the variables and files of a release.
func (r *Resolver) databases(release *cluster.Release) (uses, error) {
	values, err := r.valuesOf(release)
	all := uses{}
	for key, value := range values {
		url := databaseURLRE().FindStringSubmatch(value.Text().Reveal())
		if all[key] = r.database(value); all[key] == "" && url != nil {
			all[key] = unmanagedDatabase + url[1]
		}
	}
	all.addLaravel(values)
	return all, err
}

// Databases returns the function through which effects see the databases of a release.
func Databases(p *control.Plane) effect.Databases {
	return func(st *cluster.State, app *cluster.App, release *cluster.Release) (effect.Uses, error) {
		r, err := NewResolver(p, st, app)
		if err != nil {
			return nil, err
		}
		if release, err = r.withShared(release); err != nil {
			return nil, err
		}
		found, err := r.databases(release)
		all := effect.Uses{}
		for at, name := range found {
			if address, unmanaged := strings.CutPrefix(name, unmanagedDatabase); unmanaged {
				all[at] = effect.Data{Name: unmanagedDatabase, Address: address, External: r.isExternal(address)}
			} else {
				all[at] = effect.Data{Name: name}
			}
		}
		return all, err
	}
}

// withShared returns a release as it will be once the app has got the project's current variables.
func (r *Resolver) withShared(release *cluster.Release) (*cluster.Release, error) {
	project := r.st.ProjectOf(r.app)
	if project == nil || !project.Due(r.app) || r.app.Current == 0 {
		return release, nil
	}
	keys, unset := project.SharedChanges(release.Config)
	set, err := r.plane.Reseal(project.Name.Key(), r.app.Key(), project.Config, keys)
	next := &cluster.Release{Config: cluster.CloneConfig(release.Config), Files: release.Files}
	maps.Copy(next.Config, set)
	for _, key := range unset {
		delete(next.Config, key)
	}
	return next, err
}

// isExternal reports whether HOST:PORT/PATH names a database outside the app's container and project.
func (r *Resolver) isExternal(address string) bool {
	host, _, _ := strings.Cut(wordRE().FindString(address), ":")
	return strings.Contains(host, ".") && !strings.HasPrefix(host, "127.") && !r.isLinked(host)
}
