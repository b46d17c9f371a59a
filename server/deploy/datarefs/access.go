package datarefs

import (
	"slices"

	"paas/cluster"
)

// databaseHostRE finds the hosts of database URLs anywhere in a text.
var databaseHostRE = cluster.Pattern(databaseSchemes + `(?:[^\s"'/]*@)?([^\s"'/:?;]*)`)

// Access lists the databases that releases can log in to.
type Access struct {
	// Logins has the linked databases whose password is in a variable or a file.
	Logins map[cluster.AppName]bool
	// External has the variables and files that hold the URL of a database which no link leads to.
	External map[string]bool
}

// Access returns what any of the releases can reach.
func (r *Resolver) Access(releases ...*cluster.Release) (Access, error) {
	all := Access{Logins: map[cluster.AppName]bool{}, External: map[string]bool{}}
	for _, release := range releases {
		values, err := r.valuesOf(release)
		if err != nil {
			return all, err
		}
		for _, t := range r.targets {
			if t.admits(values) {
				all.Logins[t.db.Name] = true
			}
		}
		for key, value := range values {
			for _, url := range databaseHostRE().FindAllStringSubmatch(value.Text().Reveal(), -1) {
				if !r.isLinked(url[1]) {
					all.External[key] = true
				}
			}
		}
	}
	return all, nil
}

// isLinked reports whether host is a name of one of the app's links. A renamed database also has its current name.
func (r *Resolver) isLinked(host string) bool {
	return slices.ContainsFunc(r.app.Links, func(l cluster.Link) bool {
		to := r.st.LookupApp(l.To)
		if to != nil && to.Service != nil && string(to.Name.PrivateHost()) == host {
			return true
		}
		return string(l.Host) == host || to != nil && r.app.SameProject(to) && slices.Contains(to.Project.Aliases, host)
	})
}
