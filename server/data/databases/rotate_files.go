package databases

import (
	"fmt"
	"strings"

	"paas/cluster"
	"paas/server/control"
)

// checkFiles refuses to revoke a password that is in a file of a linked app's current or deploying release. Only paas
// apply writes files. It uses the newest login, so this check must not precede the creation of that login.
func checkFiles(c *control.Plane, st *cluster.State, database cluster.AppName, password cluster.Redacted) error {
	for _, name := range st.LinkedTo(database) {
		app, err := st.App(name)
		if err != nil {
			return err
		}
		deploying := st.ActiveDeployment(name)
		for release := range st.Releases(name) {
			if release.Version != app.Current && (deploying == nil || release.Version != deploying.Release) {
				continue
			}
			if path, err := fileWithOldPassword(c, app, release, password); err != nil {
				return err
			} else if path != "" {
				return stalePassword(database, app, "file "+path)
			}
		}
	}
	return nil
}

// stalePassword returns the error for a variable or file of a Compose service that has the old password.
func stalePassword(database cluster.AppName, app *cluster.App, where string) error {
	return cluster.Conflict("service", "the old password is still valid").Because("%s of %s contains it", where, app.Name).
		WithFixes(cluster.NewFix("if you pasted the password, get the new one", "paas databases info %s --url", database),
			cluster.NewFix("release the project with the new password", "paas apply"),
			cluster.NewFix("then rotate again", "paas databases rotate %s", database))
}

// rollbackWarnings names the newest release of each linked app whose files have the old password.
func rollbackWarnings(c *control.Plane, st *cluster.State, database cluster.AppName, password cluster.Redacted) ([]string, error) {
	var all []string
	for _, name := range st.LinkedTo(database) {
		app, err := st.App(name)
		if err != nil {
			return nil, err
		}
		warning := ""
		for release := range st.Releases(name) {
			if path, err := fileWithOldPassword(c, app, release, password); err != nil {
				return nil, err
			} else if path != "" {
				warning = fmt.Sprintf("file %s in %s of %s has the old password, so a rollback to it or an earlier release "+
					"may not connect", path, release.Version, name)
			}
		}
		if warning != "" {
			all = append(all, warning)
		}
	}
	return all, nil
}

// fileWithOldPassword returns the path of the first file of a release that has the old password, or "".
func fileWithOldPassword(c *control.Plane, app *cluster.App, release *cluster.Release, password cluster.Redacted) (string, error) {
	for _, f := range release.Files {
		plain, err := c.Unseal(app.Key(), map[string]cluster.Secret{f.Path: f.Content})
		if err != nil {
			return "", err
		}
		if strings.Contains(plain[f.Path].Reveal(), password.Reveal()) {
			return f.Path, nil
		}
	}
	return "", nil
}
